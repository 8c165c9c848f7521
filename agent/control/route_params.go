package control

import (
	"errors"
	"net/url"
	"strconv"
	"time"
)

// The requests that travel in the URL.
var (
	byName = oneParam("name")

	eventParams = &params[uint64]{
		func(after uint64) url.Values { return url.Values{"after": {strconv.FormatUint(after, 10)}} },
		func(v url.Values) (uint64, error) { return strconv.ParseUint(v.Get("after"), 10, 64) },
	}
	boardParams = &params[BoardRef]{
		func(b BoardRef) url.Values { return url.Values{"board": {b.ID}, "address": {b.Address}} },
		func(v url.Values) (BoardRef, error) { return BoardRef{v.Get("board"), v.Get("address")}, nil },
	}
	logParams = &params[LogQuery]{
		func(q LogQuery) url.Values {
			return url.Values{"board": {q.Board}, "previous": {strconv.FormatBool(q.Previous)}, "run": {q.After.Run},
				"line": {strconv.Itoa(q.After.Line)}}
		},
		func(v url.Values) (LogQuery, error) {
			line, err := strconv.Atoi(v.Get("line"))
			return LogQuery{v.Get("board"), v.Get("previous") == "true", LogCursor{v.Get("run"), line}}, err
		},
	}
	momentParams = &params[MomentQuery]{
		func(q MomentQuery) url.Values {
			return url.Values{"revision": {strconv.FormatInt(q.Revision, 10)}, "ago": {q.Ago.String()}}
		},
		func(v url.Values) (MomentQuery, error) {
			revision, errRevision := strconv.ParseInt(v.Get("revision"), 10, 64)
			ago, errAgo := time.ParseDuration(v.Get("ago"))
			return MomentQuery{revision, ago}, errors.Join(errRevision, errAgo)
		},
	}
	dumpParams = &params[DumpPart]{
		func(p DumpPart) url.Values { return url.Values{"name": {p.ID}, "part": {strconv.Itoa(p.Number)}} },
		func(v url.Values) (DumpPart, error) {
			number, _ := strconv.Atoi(v.Get("part")) // the default is the first
			return DumpPart{v.Get("name"), number}, nil
		},
	}
	loadParams = &params[Loading]{
		func(l Loading) url.Values {
			return url.Values{"name": {l.SHA256}, "version": {strconv.Itoa(l.Version)}, "gone": l.Gone,
				"follows": {strconv.FormatBool(l.Follows)}}
		},
		func(v url.Values) (Loading, error) {
			version, _ := strconv.Atoi(v.Get("version")) // the default is unknown
			return Loading{SHA256: v.Get("name"), Version: version, Gone: v["gone"], Follows: v.Get("follows") == "true"}, nil
		},
	}
)
