package containers

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"
)

// lifeAction is something that an owner does. prepare runs on a whole fleet, before the world acts.
type lifeAction struct {
	name    string
	lasts   time.Duration // about; the faults begin within it
	prepare func(l *life, on *Board) lifeCommand
}

// lifeCommand is what the owner types, and what must hold once the fleet is whole again.
type lifeCommand struct {
	on      *Board
	script  string
	holds   func(context.Context) error
	renew   func() // prepares a second try
	then    func() // follows once the command has taken effect
	impairs bool   // a voter may be missing while it runs
	vital   bool   // the fleet cannot become whole before then has run
}

func (c lifeCommand) again() lifeCommand {
	if c.renew != nil {
		c.renew()
	}
	return c
}

var lifeActions = []lifeAction{
	{"setting", 150 * time.Second, (*life).changeSetting},
	{"harmful setting", 60 * time.Second, (*life).harmfulSetting},
	{"cancelled setting", 60 * time.Second, (*life).cancelledSetting},
	{"outgrown quota", 3 * time.Minute, (*life).outgrowQuota},
	{"upgrade", 5 * time.Minute, (*life).upgrade},
	{"reboot", 3 * time.Minute, (*life).reboot},
	{"rotation", 20 * time.Second, (*life).rotate},
	{"end of a rotation", 20 * time.Second, (*life).finishRotation},
	{"certificate", time.Second, (*life).certify},
	{"revocation", time.Second, (*life).revoke},
	{"access", time.Second, (*life).switchAccess},
	{"restore", 3 * time.Second, (*life).restore},
	{"deletion", time.Second, (*life).deleteKeys},
	{"new card", 10 * time.Second, (*life).newCard},
	{"leave and return", 10 * time.Second, (*life).leaveAndReturn},
	{"expulsion", 30 * time.Second, (*life).expel},
	{"dead board", 3 * time.Minute, (*life).forget},
	{"recovery", 30 * time.Second, (*life).recoverQuorum},
}

func applyScript(key, value string) string {
	return fmt.Sprintf("agent profile show | sed 's/%s: .*/%[1]s: %s/' | agent profile apply - --yes", key, value)
}

func (l *life) changeSetting(on *Board) lifeCommand {
	value := fmt.Sprint(200 + l.episodes)
	return lifeCommand{on: l.desk(on), script: applyScript("max_txn_ops", value),
		holds: l.onAll("agent profile show | grep 'max_txn_ops: " + value + "'")}
}

// harmfulSetting is a slip: the application has that port.
func (l *life) harmfulSetting(on *Board) lifeCommand {
	return lifeCommand{on: l.desk(on), script: "! { " + applyScript("local_endpoint", lifeApplication) + "; }",
		holds: l.onAll("agent profile show | grep 'local_endpoint: .127.0.0.1:2379'")}
}

// cancelledSetting may come too late, so the boards need only agree.
func (l *life) cancelledSetting(on *Board) lifeCommand {
	script := applyScript("max_txn_ops", fmt.Sprint(200+l.episodes)) + " --no-wait; sleep 45; agent rollout cancel"
	return lifeCommand{on: l.desk(on), script: script, holds: func(ctx context.Context) error {
		line, err := try(ctx, on, "sh", "-c", "agent profile show | grep -o 'max_txn_ops: [0-9]*'")
		if err != nil {
			return err
		}
		return l.onAll("agent profile show | grep -w '" + line + "'")(ctx)
	}}
}

// outgrowQuota is a slip: the owner takes a higher quota back when the voters have it and the data needs it.
func (l *life) outgrowQuota(on *Board) lifeCommand {
	if l.raised {
		return l.changeSetting(on)
	}
	l.raised = true
	const raised = 2 * lifeQuota
	fill := func(from, to int) string {
		return fmt.Sprintf(`for i in $(seq %d %d); do
			until head -c 1M /dev/zero | tr '\0' x | agent etcdctl put bulk/$i; do sleep 1; done; done`, from, to)
	}
	must(l.t, on, "bash", "-c", fill(1, lifeQuota*2/3))
	raise := applyScript("quota", fmt.Sprint(raised, "MiB"))
	script := fmt.Sprintf(`%s --no-wait
		until [ $(agent etcdctl endpoint status --cluster -w json | grep -o '"dbSizeQuota":%d' | wc -l) = 3 ]; do
			((SECONDS < 600)); sleep 2; done
		%s; agent profile back --yes --no-wait`, raise, raised<<20, fill(lifeQuota*2/3+1, lifeQuota+2))
	return lifeCommand{on: on, script: script, holds: l.onAll("agent etcdctl put bulk/probe x"), then: func() {
		if l.typeIn(lifeCommand{on: on, script: raise}, 0) != 0 {
			l.t.Fatal("`agent profile apply` does not give all boards the quota that the data needs")
		}
	}}
}

const startScript = "agent rollout start " + requestFile + " --yes"

func (l *life) upgrade(on *Board) lifeCommand {
	from, next := l.version, map[string]string{firstVersion: secondVersion, secondVersion: thirdVersion}[l.version]
	if next == "" {
		return l.reboot(on)
	}
	l.version = next
	sign := func() { l.owner.sign(l.desk(on), "--new", debPath(l.t, next), "--from", debPath(l.t, from)) }
	sign()
	installed := l.onAll(`dpkg-query -Wf '${db:Status-Status} ${Version}' muster | grep -x 'installed ` + next + `'`)
	return lifeCommand{on: l.desk(on), script: startScript, renew: sign, holds: func(ctx context.Context) error {
		seen, err := views(ctx, l.in)
		if err != nil {
			return err
		}
		return errors.Join(installed(ctx), runs(next)(seen))
	}}
}

func (l *life) reboot(on *Board) lifeCommand {
	sign := func() { l.owner.sign(l.desk(on), "--reboot") }
	sign()
	for _, b := range l.in {
		must(l.t, b, "touch", "/run/before")
	}
	return lifeCommand{on: l.desk(on), script: startScript + " --no-wait", renew: sign, holds: l.onAll("test ! -e /run/before")}
}

func (l *life) secretIs(phase string) func(context.Context) error {
	return l.onAll(`agent status -o json | grep '"phase": "` + phase + `"'`)
}

func (l *life) rotate(on *Board) lifeCommand {
	if l.secretIs("next")(l.t.Context()) == nil {
		return l.finishRotation(on)
	}
	return l.withOut(lifeCommand{on: on, script: "agent rotate --yes", holds: l.secretIs("next")})
}

func (l *life) finishRotation(on *Board) lifeCommand {
	if l.secretIs("next")(l.t.Context()) != nil {
		return l.rotate(on)
	}
	return l.withOut(lifeCommand{on: on, script: "agent rotate --finish --yes", holds: l.secretIs("settled")})
}

func (l *life) certify(on *Board) lifeCommand {
	name := fmt.Sprint("app", l.episodes)
	if l.remote {
		return lifeCommand{on: l.laptop, script: "agent cert issue " + name + " --role app/:rw --out /root/" + name,
			holds: func(ctx context.Context) error {
				_, err := try(ctx, l.laptop, "sh", "-ac", ". /root/"+name+"/env && etcdctl put app/key value")
				return err
			}}
	}
	return lifeCommand{on: on, script: "agent cert issue " + name + " --role app/:rw --for nobody",
		holds: func(ctx context.Context) error {
			_, err := try(ctx, on, "runuser", "--user", "nobody", "--", "sh", "-ac",
				". /var/lib/muster-certs/"+name+"/env && etcdctl put app/key value")
			return err
		}}
}

func (l *life) revoke(on *Board) lifeCommand {
	name := fmt.Sprint("gone", l.episodes)
	put := "set -a; . /root/" + name + "/env; etcdctl put app/key value"
	must(l.t, on, "sh", "-ec", "agent cert issue "+name+" --role app/:rw --out /root/"+name+"; "+put)
	return lifeCommand{on: l.desk(on), script: "agent cert revoke " + name, holds: func(ctx context.Context) error {
		_, err := try(ctx, on, "sh", "-ec", "test -s /root/"+name+"/key.pem; ! ("+put+")")
		return err
	}}
}

func (l *life) switchAccess(on *Board) lifeCommand {
	const status = "agent etcdctl auth status"
	verb, want := "on", "true"
	if strings.Contains(must(l.t, on, "sh", "-c", status), want) {
		verb, want = "off", "false"
	}
	return lifeCommand{on: l.desk(on), script: "agent access " + verb + " >/dev/null", holds: l.onAll(status + " | grep " + want)}
}

func (l *life) putKeys(on *Board) {
	must(l.t, on, "bash", "-ec", fmt.Sprintf(`for first in $(seq 0 100 %d); do
		{ echo; seq -f "put data/%%g $(printf %%09000d 0)" $first $((first + 99)); echo; echo; } | agent etcdctl txn; done`,
		lifeKeys-1))
}

func (l *life) hasKeys(n int) func(context.Context) error {
	return l.onAll(fmt.Sprintf(`agent etcdctl get --prefix data/ --count-only -w fields | grep -x '"Count" : %d'`, n))
}

func (l *life) restore(on *Board) lifeCommand {
	l.putKeys(on)
	file := fmt.Sprintf("/root/%d.db", l.episodes)
	must(l.t, l.desk(on), "bash", "-ec", l.shell(l.desk(on), "agent snapshot save "+file+"; agent delete data/ --yes"))
	return lifeCommand{on: l.desk(on), script: "agent restore --prefix data/ --yes " + file, holds: l.hasKeys(lifeKeys)}
}

func (l *life) deleteKeys(on *Board) lifeCommand {
	l.putKeys(on)
	return lifeCommand{on: l.desk(on), script: "agent delete data/ --compact --yes", holds: l.hasKeys(0)}
}
