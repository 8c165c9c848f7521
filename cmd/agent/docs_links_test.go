package main

import (
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

var (
	fencedCode   = regexp.MustCompile("(?ms)^```.*?^```")
	markdownLink = regexp.MustCompile(`\]\(([^)\s]+)\)`)
	headingLine  = regexp.MustCompile(`(?m)^#+ (.+)$`)
	namedAnchor  = regexp.MustCompile(`<a id="([^"]+)">`)
	notInAnchor  = regexp.MustCompile(`[^\pL\pN _-]`)
)

// TestDocumentsLinkToWhatExists follows every relative link of the manual to its file and heading.
func TestDocumentsLinkToWhatExists(t *testing.T) {
	links := 0
	for _, page := range manualPages(t) {
		for _, m := range markdownLink.FindAllStringSubmatch(prose(t, page), -1) {
			if strings.Contains(m[1], "://") {
				continue
			}
			links++
			file, anchor, _ := strings.Cut(m[1], "#")
			target := page
			if file != "" {
				target = path.Join(path.Dir(page), file)
			}
			if _, err := os.Stat(filepath.Join(root, target)); err != nil {
				t.Errorf("%s links to %s: %v", page, m[1], err)
			} else if anchor != "" && !slices.Contains(anchors(prose(t, target)), anchor) {
				t.Errorf("%s links to %s, but %s has no such heading", page, m[1], target)
			}
		}
	}
	if links < 50 {
		t.Errorf("only %d links were found", links)
	}
}

// TestSourcesNamePagesThatExist covers hints, comments, and the tests that read a page but need root.
func TestSourcesNamePagesThatExist(t *testing.T) {
	pages, named := manualPages(t), regexp.MustCompile(`\bdocs/[\w/-]+\.md`)
	check := func(file, text string) {
		for _, page := range named.FindAllString(text, -1) {
			if !slices.Contains(pages, page) {
				t.Errorf("%s names %s, which does not exist", file, page)
			}
		}
	}
	sources(t, check)
	for _, file := range append([]string{"Makefile", "packaging/prometheus/rules.yaml"}, pages...) {
		check(file, document(t, file))
	}
}

func TestIndexListsEveryPage(t *testing.T) {
	index := document(t, "docs/README.md")
	for _, page := range manualPages(t) {
		name, ok := strings.CutPrefix(page, "docs/")
		if ok && name != "README.md" && path.Dir(name) != "recipes" && !strings.Contains(index, "]("+name+")") {
			t.Errorf("the index does not list %s", page)
		}
	}
}

// manualPages lists the pages under docs and those beside the source, by their paths from the root.
func manualPages(t *testing.T) []string {
	t.Helper()
	var pages []string
	for _, pattern := range []string{"*.md", "docs/*.md", "docs/*/*.md", "*/DESIGN.md", "*/*/DESIGN.md",
		"*/*/*/DESIGN.md",
		"integration/README.md", "integration/*/README.md", "packaging/README.md", "bootstrap/etcd/UPGRADING.md"} {
		found, err := fs.Glob(os.DirFS(root), pattern)
		if err != nil {
			t.Fatal(err)
		}
		pages = append(pages, found...)
	}
	return pages
}

// prose returns a page without its fenced code, where brackets and # mean something else.
func prose(t *testing.T, page string) string {
	t.Helper()
	return fencedCode.ReplaceAllString(document(t, page), "")
}

// anchors returns the fragments that GitHub gives to the headings of a page, and those that the page names itself.
func anchors(markdown string) []string {
	var all []string
	for _, m := range headingLine.FindAllStringSubmatch(markdown, -1) {
		all = append(all, strings.ReplaceAll(notInAnchor.ReplaceAllString(strings.ToLower(m[1]), ""), " ", "-"))
	}
	for _, m := range namedAnchor.FindAllStringSubmatch(markdown, -1) {
		all = append(all, m[1])
	}
	return all
}
