package events

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"slices"
	"sync"
	"syscall"
	"time"

	"muster/agent/control"
	"muster/agent/internal/wake"
	"muster/internal/wholefile"
)

const (
	// kept is how many events can be asked for. The file holds up to twice as many.
	kept = 1000
	// every is the shortest time between two writes: a board on which much happens must not wear out its card.
	every = time.Second
)

// Log is the events of one board. A nil Log keeps nothing.
type Log struct {
	path string
	run  string

	mu     sync.Mutex
	events []control.Event // the last ones, the oldest first
	number uint64          // of the newest

	added   wake.Signal
	closing chan struct{}
	done    chan error
}

// Open reads the events of earlier runs from the file at path, which need not exist, and goes on counting. run tells
// this run of the agent from others. What cannot be read is left out: the rest is worth more than none. The
// error wraps wholefile.ErrNewer if a line has a newer format.
func Open(path, run string) (*Log, error) {
	l := &Log{path: path, run: run, added: wake.New(), closing: make(chan struct{}),
		done: make(chan error, 1)}
	data, err := os.ReadFile(path)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, fmt.Errorf("cannot read the events of earlier runs: %w", err)
	}
	for line := range bytes.Lines(data) {
		if err := wholefile.Check(line); err != nil {
			return nil, fmt.Errorf("%s: %w", path, err)
		}
		var e control.Event
		if json.Unmarshal(line, &e) == nil && e.Number > l.number {
			l.events, l.number = append(l.events, e), e.Number
		}
	}
	lines := len(l.events)
	if n := len(data); n > 0 && data[n-1] != '\n' {
		lines = 2 * kept // power was cut in the middle of a line: the file is rewritten before more is added
	}
	l.trim()
	written := l.number
	go func() { l.done <- l.write(written, lines) }()
	return l, nil
}

// Add keeps an event. Number, run and times are filled in.
func (l *Log) Add(e control.Event) {
	if l == nil {
		return
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	l.number++
	e.Number, e.Run, e.At, e.Up = l.number, l.run, time.Now().Truncate(time.Millisecond), uptime().Seconds()
	l.events = append(l.events, e)
	l.trim()
	l.added.Send()
}

// After returns the events with a higher number, the oldest first, with their times by the last clock of their runs.
func (l *Log) After(number uint64) []control.Event {
	if l == nil {
		return nil
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	first, _ := slices.BinarySearchFunc(l.events, number+1, func(e control.Event, n uint64) int {
		return int(int64(e.Number) - int64(n))
	})
	news := slices.Clone(l.events[first:])
	correctTimes(news, l.run, time.Now().Add(-uptime()))
	return news
}

// Close writes what is not on the disk yet. Later events are lost.
func (l *Log) Close() error {
	if l == nil {
		return nil
	}
	close(l.closing)
	if err := <-l.done; err != nil {
		return fmt.Errorf("the latest events were not saved to %s, so `agent events` will not list them (etcd's data "+
			"is not affected): %w", l.path, err)
	}
	return nil
}

func (l *Log) trim() {
	if n := len(l.events); n > kept {
		l.events = slices.Delete(l.events, 0, n-kept)
	}
}

// write brings events to the disk until Close. written is the last one that is there, lines how many the file has.
func (l *Log) write(written uint64, lines int) (err error) {
	for open := true; open; {
		select {
		case <-l.added:
		case <-l.closing:
			open = false
		}
		if news := l.After(written); len(news) > 0 {
			if lines+len(news) > 2*kept {
				news, lines = l.After(0), 0
				err = l.replace(news)
			} else {
				err = l.extend(news)
			}
			if err == nil {
				written, lines = news[len(news)-1].Number, lines+len(news)
			}
		}
		select {
		case <-time.After(every):
		case <-l.closing:
		}
	}
	return err
}

func (l *Log) replace(events []control.Event) error {
	data, err := os.ReadFile(l.path)
	if err != nil && !errors.Is(err, fs.ErrNotExist) && !errors.Is(err, syscall.EIO) {
		return fmt.Errorf("cannot read the event log to update it: %w", err)
	}
	stored := map[uint64][]byte{}
	for line := range bytes.Lines(data) {
		var e control.Event
		if json.Unmarshal(line, &e) == nil {
			stored[e.Number] = line
		}
	}
	text, err := encode(events, stored)
	if err != nil {
		return err
	}
	return wholefile.Write(l.path, text, 0o600)
}

func (l *Log) extend(events []control.Event) error {
	text, err := encode(events, nil)
	if err != nil {
		return err
	}
	f, err := os.OpenFile(l.path, os.O_WRONLY|os.O_APPEND|os.O_CREATE|syscall.O_NOFOLLOW, 0o600)
	if err != nil {
		return fmt.Errorf("cannot open the event log: %w", err)
	}
	_, err = f.Write(text)
	if err := errors.Join(err, f.Sync(), f.Close()); err != nil {
		return fmt.Errorf("cannot write the event log: %w", err)
	}
	return nil
}

// encode returns one line for each event. It keeps the unknown keys of the stored lines, which are by event number.
func encode(events []control.Event, stored map[uint64][]byte) ([]byte, error) {
	var text []byte
	for _, e := range events {
		line, err := wholefile.Seal(e, stored[e.Number])
		if err != nil {
			return nil, fmt.Errorf("an entry in the file cannot be rewritten: %w", err)
		}
		text = append(append(text, line...), '\n')
	}
	return text, nil
}
