package main

import (
	_ "embed"
	"fmt"
	"slices"
	"strconv"
	"strings"
)

//go:embed jobs.txt
var jobsFile string

// How a job on the large hub compares with that on the small one.
const (
	sizeSame    = "same"
	sizeTenfold = "10x"
	sizeSetup   = "-" // it only prepares later jobs
)

// job is an entry of jobs.txt, which describes the fields.
type job struct {
	size  string
	runs  int
	words []string
	want  string
	fails bool // the command must exit with 1
}

func (j job) title() string {
	if j.words[0] == "page" {
		return strings.Join(j.words[:2], " ")
	}
	return strings.Join(j.words, " ")
}

func parseJobs(text string) (jobs []job, err error) {
	for line := range strings.Lines(strings.ReplaceAll(text, "\n ", " ")) {
		call, want, _ := strings.Cut(line, " => ")
		fields := strings.Fields(call)
		if len(fields) == 0 || fields[0] == "#" {
			continue
		}
		if len(fields) < 4 || !slices.Contains([]string{sizeSame, sizeTenfold, sizeSetup}, fields[0]) {
			return nil, fmt.Errorf("jobs.txt: %q is not SIZE RUNS CALL", line)
		}
		runs, err := strconv.Atoi(fields[1])
		if err != nil || runs < 1 {
			return nil, fmt.Errorf("jobs.txt: %q has no number of runs", line)
		}
		want, fails := strings.CutPrefix(strings.TrimSpace(want), "exit 1: ")
		jobs = append(jobs, job{size: fields[0], runs: runs, words: fields[2:], want: want, fails: fails})
	}
	return jobs, nil
}
