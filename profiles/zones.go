package profiles

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"gopkg.in/yaml.v3"

	"muster/internal/settings"
)

// Zone is a group of boards that may fail together.
type Zone struct {
	Name   string   // in lower case
	Boards []string // see [Names]
}

const acceptedZones = `zones and their boards, such as {left: ["a-*"], desk: [pi-8, pi-9]}. A zone name has up to 32 ` +
	"letters, digits, '-' and '_', and begins with a letter or digit"

// ZoneIndex returns the place of a board's zone in Zones, from 1, or 0 for none. Of several zones, one that names the
// board without * wins, and then the first.
func (p *Profile) ZoneIndex(host, id string) int {
	exact := func(name string) bool { return strings.EqualFold(name, host) || strings.EqualFold(name, id) }
	return cmp.Or(1+slices.IndexFunc(p.Zones, func(z Zone) bool { return slices.ContainsFunc(z.Boards, exact) }),
		1+slices.IndexFunc(p.Zones, func(z Zone) bool { return Names(z.Boards, host, id) }))
}

// zones decodes the one key whose own keys the owner chooses. It sorts them, so that all boards number the zones alike.
func (d *decoder) zones(line int, v *yaml.Node) {
	if v.Kind != yaml.MappingNode && !isNull(v) && (v.Kind != yaml.SequenceNode || len(v.Content) > 0) {
		d.reject(line, "zones", "is "+kindOf(v)+", not a section", acceptedZones)
		return
	}
	p := d.profile
	for i := 0; i+1 < len(v.Content); i += 2 {
		name := v.Content[i]
		z, path := Zone{Name: strings.ToLower(name.Value)}, join("zones", name.Value)
		switch {
		case !isZoneName(z.Name):
			d.reject(name.Line, "zones", shown(name.Value)+" is not a valid zone name", acceptedZones)
		case slices.ContainsFunc(p.Zones, func(o Zone) bool { return o.Name == z.Name }):
			d.reject(name.Line, path, "is set twice", "each zone once")
		}
		d.value(name.Line, path, v.Content[i+1], &key{list: true, accepted: "each board in one zone only, given as " + acceptedBoard,
			set: func(p *Profile, v scalar) error {
				v.text = strings.ToLower(v.text)
				for _, o := range p.Zones {
					if slices.Contains(o.Boards, v.text) {
						return fmt.Errorf("%s is already in zone %s", shown(v.typed), shown(o.Name))
					}
				}
				return v.board(&z.Boards)
			}})
		slices.Sort(z.Boards)
		z.Boards = slices.Compact(z.Boards)
		p.Zones = append(p.Zones, z)
	}
	slices.SortFunc(p.Zones, func(a, b Zone) int { return strings.Compare(a.Name, b.Name) })
}

// isZoneName uses no regular expression, because compiling Unicode classes takes longer than reading a whole profile.
func isZoneName(name string) bool {
	for i, r := range name {
		if !unicode.IsLetter(r) && !unicode.IsNumber(r) && (i == 0 || r != '-' && r != '_') {
			return false
		}
	}
	return name != "" && utf8.RuneCountInString(name) <= 32
}

// yamlZones takes one line, so that an edition replaces all zones at once.
func yamlZones(zones []Zone) string {
	all := make([]string, len(zones))
	for i, z := range zones {
		all[i] = fmt.Sprintf("%q: %s", z.Name, yamlList(z.Boards))
	}
	return "{" + strings.Join(all, ", ") + "}"
}

// zoneCautions names the boards that are in no zone, or that several zones match.
func (p *Profile) zoneCautions(boards []settings.Board) (all []Caution) {
	var outside []string
	contested := make([][]string, len(p.Zones))
	for _, b := range boards {
		switch i := p.ZoneIndex(b.Host, b.ID) - 1; {
		case i < 0:
			outside = append(outside, b.Name)
		case slices.ContainsFunc(p.Zones,
			func(z Zone) bool { return z.Name != p.Zones[i].Name && Names(z.Boards, b.Host, b.ID) }):
			contested[i] = append(contested[i], b.Name)
		}
	}
	for i, names := range contested {
		if names != nil {
			all = append(all, Caution{"zones", "several zones match " + settings.Some(names) + ", so zone " + p.Zones[i].Name +
				" is used. To choose another zone, list the board by its exact name only there"})
		}
	}
	if outside != nil && p.Zones != nil {
		all = append(all, Caution{"zones", "no zone includes " + settings.Some(outside) +
			". Boards without a zone together form one extra zone"})
	}
	return all
}
