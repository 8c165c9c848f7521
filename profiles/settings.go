package profiles

import (
	"fmt"
	"maps"
	"strings"

	"muster/internal/settings"
)

// Settings returns all values of a profile, in one spelling for each meaning.
func (p *Profile) Settings() settings.Values {
	v := settings.Values{"network.cidr": `""`, "network.interface": `""`}
	for _, l := range printedLines(p.Canonical().render(false)) {
		if l.key != "" {
			v[l.key] = l.value
		}
	}
	return v
}

// defaultSettings returns the values of a profile that sets nothing.
func defaultSettings() settings.Values {
	p, err := ParseSettings("", []byte("cluster: any\n"))
	if err != nil {
		return nil
	}
	return p.Settings()
}

// printedLine is a line of a printed profile. key is "" for a section's head and for the secret.
type printedLine struct{ text, key, value string }

func printedLines(yaml []byte) (all []printedLine) {
	section := ""
	for text := range strings.Lines(string(yaml)) {
		text = strings.TrimSuffix(text, "\n")
		key, value, _ := strings.Cut(strings.TrimSpace(text), ":")
		if strings.HasPrefix(text, " ") {
			key = section + "." + key
		} else {
			section = key
		}
		if value = strings.TrimSpace(value); value == "" || key == "network" || strings.HasPrefix(key, "secret") {
			key = ""
		}
		all = append(all, printedLine{text, key, value})
	}
	return all
}

// Ruling returns the values of an edition that apply to a profile file. base is the file's values when the board took
// the edition: a key that was changed in the file since then is left out.
func (p *Profile) Ruling(edition, base settings.Values) settings.Values {
	own, ruling := p.Settings(), edition.Only(settings.Rolling)
	maps.DeleteFunc(ruling, func(key, _ string) bool {
		now, known := own[key]
		then, had := base[key]
		if !had && known && len(base) > 0 {
			then, had = defaultSettings()[key] // the board took the edition with a version that lacked the key
		}
		return !known || had && now != then
	})
	return ruling
}

// Overlaid returns the profile with these values in place of its own. The values come from other boards, so the result
// is checked like a file, and must agree with the profile in every key that does not roll.
func (p *Profile) Overlaid(v settings.Values) (*Profile, error) {
	if len(v) == 0 {
		return p, nil
	}
	var text strings.Builder
	for _, l := range printedLines(p.YAML(true)) {
		if value, set := v[l.key]; set && l.key != "" {
			l.text = strings.TrimSuffix(l.text, l.value) + value
		}
		text.WriteString(l.text + "\n")
	}
	next, unknown, err := ParseKnown("the settings", []byte(text.String()))
	if len(unknown) > 0 {
		err = unknown
	}
	if problems, ok := err.(Problems); ok {
		return nil, fmt.Errorf("%s: %s", problems[0].Key, problems[0].What)
	} else if err != nil {
		return nil, err
	}
	if keys := next.Settings().Only(settings.Fixed, settings.PerBoard).Differing(p.Settings()); len(keys) > 0 ||
		next.Secret != p.Secret {
		return nil, fmt.Errorf("the settings would change keys that can only be set in the local profile: %s", strings.Join(keys, ", "))
	}
	next.SecretFile = p.SecretFile
	return next, nil
}

// WithFleetSettings returns the profile with the fleet's values of the keys that a rollout may change. The secret and
// all other keys stay as they are. Whoever has a stolen SD card can answer for the fleet, and must not choose a key
// such as owner_keys for the next board.
func (p *Profile) WithFleetSettings(fleet settings.Values) (*Profile, error) {
	return p.Overlaid(fleet.Only(settings.Rolling))
}

// Annotated prints a profile with the secret masked, and a comment behind each key that comments has one for.
func (p *Profile) Annotated(comments map[string]string) string {
	var text strings.Builder
	for _, l := range printedLines(p.YAML(false)) {
		if comment := comments[l.key]; comment != "" {
			l.text += " # " + comment
		}
		text.WriteString(l.text + "\n")
	}
	return text.String()
}

// Overridden returns the keys in which an edition keeps a file's value out of force.
func (p *Profile) Overridden(edition, base settings.Values) []string {
	return p.Ruling(edition, base).Differing(p.Settings())
}
