package logs

import (
	"encoding/json"
	"slices"

	"muster/agent/control"
)

const (
	maxPage = 128 << 10
	// These bound the end of the previous run, and that of the first failure before it.
	maxPrevious, maxFirstFailure = 32 << 10, 4 << 10
)

func cutNote() json.RawMessage {
	return note("the last lines of this run may be missing, because the run directory was full or not writable")
}

// pageAfter returns the lines that follow a position, with a note wherever some are missing. There must be a run.
func pageAfter(runs []run, after control.LogCursor) control.LogPage {
	page, size := control.LogPage{Next: after}, 0
	if last := runs[len(runs)-1]; after.Run == "" {
		page.Next.Run = string(last.id)
		if len(last.records) > 0 {
			page.Next.Line = last.records[0].Line - 1
		}
	}
	for _, r := range runsFrom(runs, runID(page.Next.Run)) {
		if before := runID(page.Next.Run); r.id != before {
			if page.Next.Line != endLine || !follows(r.id, before) {
				page.Lines = append(page.Lines, note("lines may be missing here, because the agent has restarted and "+
					"the log before that is gone"))
			}
			page.Next = control.LogCursor{Run: string(r.id)}
		}
		for _, rec := range r.records {
			switch missing := rec.Line - page.Next.Line - 1; {
			case missing < 0:
				continue
			case size > maxPage:
				page.More = true
				return page
			case rec.Line == endLine && r.cut:
				page.Lines = append(page.Lines, cutNote())
			case rec.Line != endLine && missing > 0:
				page.Lines = append(page.Lines, note("lines are missing here, because the board keeps only its recent "+
					"log (%d missing)", missing))
			}
			page.Lines, page.Next.Line, size = append(page.Lines, rec.Entry), rec.Line, size+len(rec.Entry)
		}
	}
	return page
}

func follows(id, before runID) bool {
	series, number := id.parts()
	seriesBefore, numberBefore := before.parts()
	return series == seriesBefore && number == numberBefore+1
}

// runsFrom leaves out the runs before the given one, which may itself be gone.
func runsFrom(runs []run, from runID) []run {
	fromSeries, fromNumber := from.parts()
	return slices.DeleteFunc(slices.Clone(runs), func(r run) bool {
		series, number := r.id.parts()
		return series == fromSeries && number < fromNumber
	})
}

// previous returns the end of the last of these runs. In a crash loop, the end of the first failure comes before it.
func previous(ended []run) (lines []json.RawMessage) {
	first, last := ended[firstFailure(ended)], ended[len(ended)-1]
	if first.id != last.id {
		lines = append(lines, note("the last %d runs have failed. This is the end of the first one",
			last.id.number()-first.id.number()+1))
		lines = append(lines, tail(first, maxFirstFailure)...)
		lines = append(lines, note("this is the end of the previous run"))
	}
	return append(lines, tail(last, maxPrevious)...)
}

// tail returns a run's ending, and about that many bytes of the lines before it.
func tail(r run, size int) (lines []json.RawMessage) {
	for _, rec := range slices.Backward(r.records) {
		if size < 0 {
			break
		}
		if lines = append(lines, rec.Entry); rec.Line != endLine {
			size -= len(rec.Entry)
		} else if r.cut {
			lines = append(lines, cutNote())
		}
	}
	slices.Reverse(lines)
	return lines
}
