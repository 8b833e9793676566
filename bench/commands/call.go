package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"strings"

	"dedupledger/internal/dev/rig"
)

// call runs a job once, and returns its output.
func (h *hub) call(ctx context.Context, words []string) (string, error) {
	rest := words[1:]
	switch kind := words[0]; kind {
	case "dedup":
		return h.command(ctx, h.Program, rest...)
	case "owner":
		return h.command(ctx, h.Owner(), rest[1:]...)
	case http.MethodGet, http.MethodPost:
		return h.repeatedRequest(ctx, kind, rest[0], strings.Join(rest[1:], " "))
	case "page":
		return h.page(ctx, rest[1:])
	case "step":
		return "", h.step(ctx, strings.Join(rest, " "))
	}
	return "", fmt.Errorf("%q is no kind of call", words[0])
}

func (h *hub) command(ctx context.Context, program rig.Program, args ...string) (string, error) {
	cmd := program.Cmd(ctx, args...)
	cmd.Dir = h.file("")
	out, err := cmd.CombinedOutput()
	if cmd.ProcessState != nil {
		h.endedCPU += cmd.ProcessState.UserTime() + cmd.ProcessState.SystemTime()
	}
	if err != nil {
		return string(out), fmt.Errorf("dedup %s: %w\n%s", strings.Join(args, " "), err, out[max(0, len(out)-2000):])
	}
	return string(out), nil
}

// expectFailure turns the error of a command that must exit with 1 into that of its job.
func expectFailure(err error) error {
	if exit, exited := errors.AsType[*exec.ExitError](err); exited && exit.ExitCode() == 1 {
		return nil
	}
	return cmp.Or(err, errors.New("the command has exited with 0"))
}

var errUnavailable = errors.New("service unavailable")

// repeatedRequest asks again after a 503, which ends a request that takes long. All attempts count.
func (h *hub) repeatedRequest(ctx context.Context, method, path, body string) (answer string, err error) {
	const attempts = 20
	for range attempts {
		if answer, err = h.request(ctx, method, path, body); !errors.Is(err, errUnavailable) {
			break
		}
	}
	return answer, err
}

// request sends body as JSON, or the file that @NAME names.
func (h *hub) request(ctx context.Context, method, path, body string) (string, error) {
	contentType := "application/json"
	if name, isFile := strings.CutPrefix(body, "@"); isFile {
		content, err := os.ReadFile(h.file(name))
		if err != nil {
			return "", err
		}
		body = string(content)
		contentType = "application/octet-stream"
	}

	req, err := http.NewRequestWithContext(ctx, method, "http://"+h.Address+path, strings.NewReader(body))
	if err != nil {
		return "", err
	}
	req.Header.Set("Content-Type", contentType)
	response, err := rig.Client().Do(req)
	if err != nil {
		return "", err
	}
	defer response.Body.Close()

	answer, err := io.ReadAll(response.Body)
	switch {
	case err != nil:
		return "", err
	case response.StatusCode == http.StatusServiceUnavailable:
		return "", fmt.Errorf("%s %s: %w: %s", method, path, errUnavailable, answer)
	case response.StatusCode >= http.StatusMultipleChoices:
		return "", fmt.Errorf("%s %s: %s: %s", method, path, response.Status, answer)
	}
	return string(answer), nil
}

func (h *hub) page(ctx context.Context, paths []string) (string, error) {
	var all strings.Builder
	for _, path := range paths {
		answer, err := h.request(ctx, http.MethodGet, "/v1/"+path, "")
		if err != nil {
			return "", err
		}
		all.WriteString(answer)
	}
	return all.String(), nil
}
