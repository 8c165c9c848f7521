package profiles

import (
	"bytes"
	"encoding/binary"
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
	narrow, width, first := masked, 1, 0 // where the byte of an ASCII character lies among those of a unit
	if order := wide(text); order != nil {
		width = 2
		if order == binary.BigEndian {
			first = 1
		}
		narrow = make([]byte, len(text)/2)
		for i := range narrow {
			if text[2*i+1-first] == 0 {
				narrow[i] = text[2*i+first]
			}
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
			masked[i*width+first] = '*'
		}
	}
	return masked, begun
}
