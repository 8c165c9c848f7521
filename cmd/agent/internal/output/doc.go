// Package output holds the formatting code that the commands and the demo share: colours, wrapping, in-place repainting,
// tables, JSON, new files, and summaries of a status.
package output
