package profiles

import (
	"bytes"
	"regexp"
)

// secretText is how a secret stands in a text: whole, or what is left of one of
// which a part was lost or masked.
const secretText = secretPrefix + `[A-Za-z0-9_*-]{20,}`

// pingText finds the URL of alert.ping, also if it is partly masked. Its group ends before the closing quote.
const pingText = `\bping["']?[ \t]*[:=]\s*(?:[>|]-?\s+)?["']?([^\s"']*[/*][^\s"']*)`

// MaskSecrets gives a copy of a text in which each secret and the URL of alert.ping are masked, also in
// comments and where a character is missing. Nothing moves: the copy is as long
// as the text, so that it can be written over it. begun says that a secret was
// masked before, at least in part.
func MaskSecrets(text []byte) (masked []byte, begun bool) {
	masked = bytes.Clone(text)
	// Without its zero bytes, ASCII reads the same in UTF-16 as in UTF-8.
	var narrow []byte
	var offsets []int
	for i, b := range text {
		if b != 0 {
			narrow, offsets = append(narrow, b), append(offsets, i)
		}
	}
	var spans [][2]int
	for _, at := range regexp.MustCompile(secretText).FindAllIndex(narrow, -1) {
		spans = append(spans, [2]int{at[0] + len(secretPrefix), at[1]})
	}
	for _, at := range regexp.MustCompile(pingText).FindAllSubmatchIndex(narrow, -1) {
		spans = append(spans, [2]int{at[2], at[3]})
	}
	for _, span := range spans {
		for i := span[0]; i < span[1]; i++ {
			begun = begun || narrow[i] == '*'
			masked[offsets[i]] = '*'
		}
	}
	return masked, begun
}
