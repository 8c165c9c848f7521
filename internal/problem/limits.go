package problem

import "slices"

const (
	seeRefusals    = ": see [Clients are refused](../operate/troubleshooting.md#clients-are-refused)"
	moreForVoters  = "\n[or repair] or give the voters more memory"
	refusalsExpire = ". This warning clears a minute after the last refusal"
)

// Hard limits at which a board keeps refusing clients. Remedies without placeholders can be shown by every board.
var (
	LimitKeys = warning(Kind{ID: "limit/keys", Grade: Broken,
		Brief:   "the cluster has as many keys as its memory allows",
		Meaning: "a member keeps refusing new keys" + seeRefusals,
		Remedy: "[if] if an application leaks keys, stop it first\n[repair] give the voters more memory\n[or] or " +
			"delete keys with `agent delete --compact PREFIX`" + refusalsExpire})
	LimitRevisions = warning(Kind{ID: "limit/revisions", Grade: Broken,
		Brief:   "the cluster has as much history as its memory allows",
		Meaning: "a member keeps refusing writes, because the history has too many revisions" + seeRefusals,
		Remedy:  "have the applications write more slowly\n[or] or " + compactHistory + refusalsExpire})
	LimitLeases = warning(Kind{ID: "limit/leases", Grade: Broken,
		Brief:   "the cluster has as many leases as its memory allows",
		Meaning: "a member keeps refusing new leases" + seeRefusals,
		Remedy: "stop the application that leaks leases, or have it share and revoke them" + refusalsExpire +
			moreForVoters})
	LimitClients = warning(Kind{ID: "limit/clients", Grade: Broken,
		Brief:   "a member has reached its limit of connections, streams, calls or watches",
		Meaning: "a member keeps refusing connections, streams, concurrent calls or watches" + seeRefusals,
		Remedy:  MemoryClients.Remedy + refusalsExpire + moreForVoters})
	LimitRequests = warning(Kind{ID: "limit/requests", Grade: Broken,
		Brief:   "requests need more memory than a member can spare",
		Meaning: "a member keeps refusing requests that read or change too much, or add keys to a full lease" + seeRefusals,
		Remedy: "look for the error ResourceExhausted in the applications' logs, which says what to change. Usually " +
			"they must read or change fewer keys at a time" + refusalsExpire + moreForVoters})
	LimitEndpoint = warning(Kind{ID: "limit/endpoint", Grade: Broken,
		Brief:   "a local etcd endpoint has reached its limit of connections",
		Meaning: "the local endpoint keeps refusing or closing connections" + seeRefusals,
		Remedy:  "[there] " + EndpointFull.Advice + refusalsExpire})
)

// OfLimit returns the warning with this ID if it says that clients are being refused, and else nil.
func OfLimit(id string) *Kind {
	limits := []*Kind{LimitKeys, LimitRevisions, LimitLeases, LimitClients, LimitRequests, LimitEndpoint}
	if kind := Lookup(Warning, id); slices.Contains(limits, kind) {
		return kind
	}
	return nil
}
