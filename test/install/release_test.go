package install

import (
	"fmt"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"
	"testing"
	"time"

	"jeton/internal/testing/testkit"
)

// reportedVersion is how `jeton version` must begin if the program was built in the clone.
func reportedVersion(t *testing.T, clone string) string {
	t.Helper()
	return shell(t, clone, `echo "jeton $(cat cmd/jeton/VERSION)+$(git rev-parse HEAD | cut -c 1-8) ("`)
}

func TestAReleaseIsPublishedAndInstalled(t *testing.T) {
	source := publish(t)
	testkit.OnlyIn(t, testkit.Release)
	repository, keys := startRegistry(t)+"/jeton", t.TempDir()
	shell(t, keys, `ssh-keygen -q -t ed25519 -N '' -f key; echo "jeton $(cat key.pub)" >allowed_signers`)
	// build makes the release in a new clone, after a command that changes the machine.
	build := func(change string) (clone string) {
		clone = t.TempDir()
		shell(t, clone, `unshare --uts sh -ec "$1"'; git clone --quiet "$1" .; make release KEY="$2/key" REPOSITORY="$3"' "$@"`,
			change, source, keys, repository)
		return clone
	}
	clone := build("true")
	files, version := filepath.Join(clone, "bin", "release"), shell(t, clone, "sh packaging/scripts/version.sh")
	image, deb := repository+":"+version, only(t, files, "*_"+runtime.GOARCH+".deb")
	t.Log(shell(t, files, "cat *_checksums.txt"))

	t.Run("a second build has the same bytes", func(t *testing.T) {
		shell(t, build("hostname other; umask 077; export TZ=Asia/Tokyo"), `diff -r bin/release "$1"`, files)
	})

	t.Run("the manual's commands verify it, and notice a change", func(t *testing.T) {
		verify := codeBlocks(t, "docs/start/install.md", "Verify a release")[0][2]
		shell(t, t.TempDir(), `cp "$1"/* "$2/allowed_signers" .
			sh -ec "$3" >verified
			for file in $(ls "$1" | grep -v checksums); do grep -qxF "$file: OK" verified; done
			echo changed >>"$4"
			if sh -ec "$3"; then exit 1; fi
			sha256sum "$4" >"$(ls *_checksums.txt)"
			if sh -ec "$3"; then exit 1; fi`, files, keys, verify, filepath.Base(deb))
	})

	t.Run("work after a release sorts before the next release", func(t *testing.T) {
		next, _, unreleased := strings.Cut(version, "-dev")
		if !unreleased {
			return
		}
		shell(t, files, `deb=$(dpkg-deb --field "$1" Version) rpm=$(rpm -qp --queryformat '%{VERSION}' *.x86_64.rpm)
			for pair in "0.8.0 $deb" "$deb $2"; do dpkg --compare-versions "${pair% *}" lt "${pair#* }"; done
			test "$(rpm --eval "%{lua: print(rpm.vercmp('0.8.0', '$rpm') + rpm.vercmp('$rpm', '$2'))}")" = -2`, deb, next)
	})

	t.Run("the deb runs the README's demonstration", func(t *testing.T) {
		onNewMachine(t, []string{"DEB=" + deb, "DEMONSTRATION=" + demonstration(t)}, `
			dpkg --path-include '/usr/share/doc/*' -i "$DEB"
			jeton --version
			start_dev
			cd /usr/share/doc/jeton
			developer bash -c "$DEMONSTRATION"`,
			reportedVersion(t, clone), "curl: (56)")
	})

	shell(t, clone, "make publish")
	t.Cleanup(func() { _ = exec.Command("docker", "image", "rm", "--force", image, repository+":local").Run() })

	for arch, emulator := range map[string]string{"amd64": "qemu-x86_64-static", "arm64": "qemu-aarch64-static"} {
		t.Run("the registry returns the image with the deb's program for "+arch, func(t *testing.T) {
			got := shell(t, t.TempDir(), `docker load --quiet --input "$1"/*_$3.image.tar >&2
				loaded=$(docker image inspect --format '{{.Id}}' "$2")
				docker image rm "$2" >&2
				docker pull --platform linux/$3 "$2" >&2
				test "$(docker image inspect --format '{{.Id}}' "$2")" = "$loaded"
				container=$(docker create --platform linux/$3 "$2")
				docker cp "$container:/usr/bin/jeton" .
				docker rm --volumes "$container" >&2
				docker image rm "$2" >&2
				dpkg -x "$1"/*_$3.deb deb
				cmp jeton deb/usr/bin/jeton
				"$4" ./jeton version`, files, image, arch, emulator)
			if !strings.HasPrefix(got, reportedVersion(t, clone)) || !strings.Contains(got, "linux/"+arch) {
				t.Errorf("the program reports %s", got)
			}
		})
	}

	t.Run("make image gives the same files and version", func(t *testing.T) {
		shell(t, clone, `make image IMAGE="$1"`, repository+":local")
		describe := func(image string) string {
			return shell(t, ".", `container=$(docker create --network none "$1" version)
				docker export "$container" | tar -t -v --numeric-owner | awk '/jeton|tmp/ { print $1, $2, $6, $8 }' | sort
				docker start --attach "$container"
				docker rm --volumes "$container" >&2`, image)
		}
		if released, local := describe(image), describe(repository+":local"); released != local {
			t.Errorf("the release has\n%s\nbut make image gives\n%s", released, local)
		}
	})

	t.Run("the image starts a healthy node", func(t *testing.T) {
		container := startContainer(t, "--read-only", image, "start", "-E", "network.host=127.0.0.1", "-E", "xpack.security.http.ssl.enabled=true")
		testkit.EventuallyWithin(t, 2*time.Minute, "the health check to pass", func() bool {
			return shell(t, ".", `docker inspect --format '{{.State.Health.Status}}' "$1"`, container) == "healthy"
		})
	})

	t.Run("the image runs the README's demonstration", func(t *testing.T) {
		container := startContainer(t, image, "dev")
		// Each jeton command runs in the container. curl and the sample service only join its network.
		got := shell(t, t.TempDir(), `timeout 60 sh -c "until docker logs $1 | grep -q 'export JETON_URL'; do sleep 0.2; done" || { docker logs "$1"; exit 1; }
			eval "$(docker logs "$1" | grep -o 'export JETON_URL.*')"
			tar -x -z -f "$3" --strip-components 1 --wildcards '*/examples'
			timeout 300 nsenter --net --target "$(docker inspect --format '{{.State.Pid}}' "$1")" bash -c "
				jeton() { docker exec -e JETON_URL -e JETON_USER -e JETON_PASSWORD -e JETON_TOKEN $1 jeton \"\$@\"; }
				$2"`, container, demonstration(t), only(t, files, "*_linux_amd64.tar.gz"))
		if !strings.Contains(got, "curl: (56)") {
			t.Errorf("no revocation has closed a stream:\n%s", got)
		}
	})

	t.Run("publishing can be retried, but replaces no other image", func(t *testing.T) {
		shell(t, clone, `make publish
			docker image rm "$2"
			docker tag "$1:local" "$2"
			docker push "$2"
			make publish 2>&1 | grep 'is a different image already'`, repository, image)
	})
}

// startRegistry returns the address of an empty registry on loopback.
func startRegistry(t *testing.T) string {
	t.Helper()
	address, dir := testkit.FreeAddress(t), t.TempDir()
	config := filepath.Join(dir, "config.yml")
	testkit.WriteFile(t, config, fmt.Sprintf("{version: 0.1, http: {addr: %q}, storage: {filesystem: {rootdirectory: %q}}}", address, dir))
	registry := exec.CommandContext(t.Context(), "docker-registry", "serve", config)
	if err := registry.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = registry.Wait() })
	testkit.Eventually(t, "the registry to listen", func() error {
		return exec.Command("curl", "--fail", "--noproxy", "*", "http://"+address+"/v2/").Run()
	})
	return address
}

// startContainer runs a container that has only its own loopback, and returns its id.
func startContainer(t *testing.T, args ...string) string {
	t.Helper()
	container := shell(t, ".", `docker run --detach --network none "$@"`, args...)
	t.Cleanup(func() { shell(t, ".", `docker rm --force --volumes "$1"`, container) })
	return container
}
