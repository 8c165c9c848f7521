package problem

import (
	"errors"
	"fmt"
	"reflect"
	"testing"
)

func TestRefusalSurvivesItsJourney(t *testing.T) {
	wait := &Cause{Code: "busy", template: parseTemplate("wait for {BOARD}; or not\ntry again")}
	for _, p := range []Problem{{}, RequestRefused.Found("no; really"),
		RequestRefused.Found("a; b are busy").Because(wait.Remedy("a")).On("id")} {
		if got := p.Fields().Refusal(p.Text()); !reflect.DeepEqual(got, p) {
			t.Errorf("sent %+v, got %+v", p, got)
		}
		if got := (*Fields)(nil).Refusal(p.Text()); got.Text() != p.Text() {
			t.Errorf("without fields, sent %q, got %q", p.Text(), got.Text())
		}
		err := fmt.Errorf("leave: %w", p.Err())
		if !reflect.DeepEqual(Refused(err), p) || errors.Is(err, ErrRefused) != (p.ID != "") {
			t.Errorf("%v does not hold %+v", err, p)
		}
	}
}
