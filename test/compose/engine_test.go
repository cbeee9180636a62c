package compose

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os/exec"
	"strings"
	"testing"
	"time"

	"jeton/internal/testing/testkit"
)

// root is the repository's.
const root = "../.."

// needEngine skips the test, with a reason, if there is no Docker engine or Compose. It returns
// the Compose program: version 2 is a plugin of docker, version 1 a program of its own.
func needEngine(t *testing.T) (compose []string) {
	t.Helper()
	testkit.OnlyIn(t, testkit.Compose)
	const not = "docker-compose.yml was NOT tried: "
	if err := answers("docker", "version", "--format", "{{.Server.Version}}"); err != nil {
		t.Skipf(not+"no Docker engine answers here: %v", err)
	}
	for _, compose := range [][]string{{"docker", "compose"}, {"docker-compose"}} {
		if answers(append(compose, "version")...) == nil {
			return compose
		}
	}
	t.Skip(not + "neither `docker compose` nor `docker-compose` is here")
	return nil
}

func answers(command ...string) error {
	ctx, cancel := context.WithTimeout(context.Background(), 20*time.Second)
	defer cancel()
	_, err := run(ctx, nil, "", command...)
	if err != nil { // only the last line, which has the reason
		text := strings.TrimSpace(err.Error())
		return errors.New(text[strings.LastIndex(text, "\n")+1:])
	}
	return nil
}

// run runs a command in the repository's root, with additional environment variables and the
// given stdin. An error includes the command's output.
func run(ctx context.Context, env []string, stdin string, command ...string) (stdout string, err error) {
	cmd := exec.CommandContext(ctx, command[0], command[1:]...)
	var out, said bytes.Buffer
	cmd.Dir, cmd.Stdout, cmd.Stderr, cmd.Stdin = root, &out, &said, strings.NewReader(stdin)
	cmd.Env = append(cmd.Environ(), env...)
	cmd.WaitDelay = 5 * time.Second
	if err := cmd.Run(); err != nil {
		return out.String(), fmt.Errorf("%s: %w\n%s", strings.Join(command, " "), err, last(said.String()+out.String(), 2000))
	}
	return out.String(), nil
}

// last returns the end of a text.
func last(text string, most int) string {
	return strings.TrimSpace(text[max(0, len(text)-most):])
}
