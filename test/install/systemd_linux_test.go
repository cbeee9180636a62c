package install

import (
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"jeton/internal/testing/testkit"
)

func TestUnderSystemd(t *testing.T) {
	testkit.OnlyIn(t, testkit.Install)
	if _, err := os.Stat("/usr/lib/systemd/systemd"); err != nil || os.Geteuid() != 0 {
		t.Skip("this test needs root and systemd's programs")
	}
	for _, program := range []string{"unshare", "nsenter", "setpriv", "pivot_root", "findmnt", "curl", "openssl"} {
		if _, err := exec.LookPath(program); err != nil {
			t.Skipf("this test needs %s", program)
		}
	}
	program := filepath.Join(t.TempDir(), "jeton")
	shell(t, "../..", `go build -o "$1" ./cmd/jeton`, program)

	// The bank's names are too long for a user name, and their hyphens are escaped.
	t.Run("guards and proxies serve, renew their tokens, and cannot reach each other", func(t *testing.T) {
		t.Parallel()
		underSystemd(t, program, `
			install_jeton
			start_node
			guard shop/orders 8000
			guard bank/accounts-of-customers 8001
			guard bank/accounts-of-employees 8002
			reaches guard shop/orders guard shop/orders
			fails reaches guard shop/orders guard bank/accounts-of-customers
			fails reaches guard bank/accounts-of-employees guard bank/accounts-of-customers

			proxy shop/web shop/orders=8100
			eventually curl -fsS http://127.0.0.1:8100/livez

			groupadd batch
			echo 'd /run/batch 2770 root batch' | systemd-tmpfiles --create -
			mkdir "/etc/systemd/system/$(unit proxy bank/night-batch).d"
			printf '[Service]\nSupplementaryGroups=batch\nReadWritePaths=/run/batch\n' >"/etc/systemd/system/$(unit proxy bank/night-batch).d/override.conf"
			socket=/run/batch/orders.sock
			proxy bank/night-batch shop/orders=unix:$socket
			eventually setpriv --reuid nobody --regid batch --clear-groups curl -fsS --unix-socket $socket http://localhost/livez
			fails as "$(pid guard shop/orders)" curl -sS --unix-socket $socket http://localhost/livez
			fails reaches proxy shop/web proxy bank/night-batch
			fails reaches guard shop/orders proxy shop/web

			renews proxy shop/web
			systemctl restart jeton-proxy@shop-web
			eventually curl -fsS http://127.0.0.1:8100/livez
			fails cmp /etc/jeton-proxy/shop/web.token /var/lib/jeton-proxy/shop/web/token
			fails sh -c 'journalctl -u "jeton*" | grep "not be renewed"'

			sh /source/packaging/scripts/preremove.sh remove
			fails sh -c 'systemctl list-units --state active "jeton*.service" | grep jeton'
			fails sh -c 'find /etc/systemd/system -type l -name "jeton*" | grep .'`)
	})

	t.Run("the units work from enrolled directories with automatic TLS, also after enrolling again", func(t *testing.T) {
		t.Parallel()
		underSystemd(t, program, `
			install_jeton
			start_node
			jeton service create shop/orders --service-url https://127.0.0.1:8000 --tls auto --rule 'web: accounts=shop/web'
			enrolled guard shop/orders "GUARD_OPTIONS=--listen 0.0.0.0:8000 --tls auto --upstream $JETON_URL"
			enrolled proxy shop/web PROXY_OPTIONS=shop/orders=8100
			eventually curl -fsS http://127.0.0.1:8100/livez
			fails reaches guard shop/orders proxy shop/web

			jeton token rotate shop/web/host --enroll --grace 0 | jeton enroll /var/lib/jeton-proxy/shop/web
			eventually curl -fsS http://127.0.0.1:8100/livez
			renews proxy shop/web
			renews guard shop/orders

			# Root follows no link that the owner of a directory has planted.
			echo kept >/etc/precious
			ln -sf /etc/precious /var/lib/jeton-proxy/shop/web/url
			fails sh -c 'jeton token rotate shop/web/host --enroll | jeton enroll /var/lib/jeton-proxy/shop/web'
			grep -x kept /etc/precious

			jeton token create shop/web/timer --enroll --expires 40s | jeton enroll /var/lib/batch
			cp /var/lib/batch/token /run/enrolled
			chown -R nobody /var/lib/batch
			systemctl enable --now jeton-renew@var-lib-batch.timer
			eventually sh -c 'sleep 3 && systemctl start jeton-renew@var-lib-batch && ! cmp /run/enrolled /var/lib/batch/token'
			ln -sf /var/lib/jeton-guard/shop/orders/token /var/lib/batch/token
			fails systemctl start jeton-renew@var-lib-batch`)
	})

	t.Run("a guard reloads its team's key, which no other guard can read", func(t *testing.T) {
		t.Parallel()
		const page = "../../docs/protect/own-certificates.md"
		underSystemd(t, program, documented(t, "set_up", page, "Under systemd")+documented(t, "deploy", page, "Renew the certificate")+`
			issue() {
				openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=orders \
					-addext subjectAltName=IP:127.0.0.1 -out fullchain.pem -keyout privkey.pem
			}
			serves() { curl -fsS --cacert "$1" https://127.0.0.1:8443/readyz; }
			install_jeton
			start_node
			guard bank/accounts 8080 # it also stands in for the service
			jeton service create shop/orders --public /readyz
			cd /etc/ssl
			issue
			enrolled guard shop/orders "GUARD_OPTIONS=--listen 8443 --tls-cert $PWD/fullchain.pem --tls-key $PWD/privkey.pem"
			eventually sh -c 'journalctl -u jeton-guard@shop-orders | grep "permission denied.*SupplementaryGroups="'

			umask 077
			set_up
			eventually serves fullchain.pem
			started=$(pid guard shop/orders)
			issue
			fails serves fullchain.pem
			deploy
			eventually serves fullchain.pem
			test "$(pid guard shop/orders)" = "$started"
			test "$(stat -c '%a %U:%G' /etc/orders-tls/tls.pem)" = '640 root:orders-tls'
			fails as "$(pid guard bank/accounts)" cat /etc/orders-tls/tls.pem
			fails grep "^Groups:.*\b$(stat -c %g /etc/orders-tls)\b" "/proc/$(pid guard bank/accounts)/status"

			# Half of a renewal changes nothing, even after a restart.
			cp fullchain.pem deployed.pem
			issue
			cp deployed.pem fullchain.pem
			fails deploy
			test "$(ls /etc/orders-tls)" = tls.pem
			systemctl restart jeton-guard@shop-orders
			eventually serves deployed.pem`)
	})

	t.Run("an upgrade separates the guards that shared a user", func(t *testing.T) {
		t.Parallel()
		underSystemd(t, program, `
			install_jeton
			sed -i /^User=/d /usr/lib/systemd/system/jeton-guard@.service # as in earlier releases
			rm /usr/lib/systemd/system-generators/jeton-users
			systemctl daemon-reload
			start_node
			guard shop/orders 8000
			guard bank/accounts-of-customers 8001
			reaches guard shop/orders guard bank/accounts-of-customers
			for service in shop/orders bank/accounts-of-customers; do
				eventually sh -c "! cmp /etc/jeton-guard/$service.token /var/lib/jeton-guard/$service/token"
			done

			install_jeton
			for port in 8000 8001; do eventually curl -fsS http://127.0.0.1:$port/readyz; done
			for service in shop/orders bank/accounts-of-customers; do
				systemctl reload "$(unit guard $service)"
				fails cmp /etc/jeton-guard/$service.token /var/lib/jeton-guard/$service/token
			done
			renews guard shop/orders
			renews guard bank/accounts-of-customers
			for port in 8000 8001; do eventually curl -fsS http://127.0.0.1:$port/readyz; done
			fails reaches guard shop/orders guard bank/accounts-of-customers
			as "$(pid guard bank/accounts-of-customers)" test -w /var/log/jeton-guard/bank/accounts-of-customers/access.log

			before=$(pid guard shop/orders)
			install_jeton
			test "$(pid guard shop/orders)" = "$before"`)
	})
}

// documented returns a shell function that runs the commands in a section of a page.
func documented(t *testing.T, function, page, heading string) string {
	t.Helper()
	section := testkit.ReadSection(t, page, heading)
	var body strings.Builder
	for _, block := range strings.Split(section, "```sh\n")[1:] {
		commands, _, _ := strings.Cut(block, "```")
		body.WriteString(commands)
	}
	if body.Len() == 0 {
		t.Fatalf("%s has no commands under %q", page, heading)
	}
	return function + "() {\n" + body.String() + "}\n"
}

// underSystemd runs a story with the functions of testdata/units.sh, on a machine that testdata/systemd.sh boots.
func underSystemd(t *testing.T, program, story string) {
	t.Helper()
	dir := t.TempDir()
	testkit.WriteFile(t, filepath.Join(dir, "story"), testkit.ReadFile(t, "testdata/units.sh")+story)
	if err := os.Link(program, filepath.Join(dir, "jeton")); err != nil {
		t.Fatal(err)
	}
	cmd := exec.CommandContext(testkit.Within(t, 10*time.Minute), "unshare", "--mount", "--net", "--pid", "--cgroup", "--ipc", "--uts",
		"--fork", "--kill-child", "sh", "testdata/systemd.sh", dir)
	cmd.SysProcAttr = &syscall.SysProcAttr{UseCgroupFD: true, CgroupFD: newCgroup(t), Setsid: true, Pdeathsig: syscall.SIGKILL}
	boot, err := cmd.CombinedOutput()
	if _, failed := os.Stat(filepath.Join(dir, "passed")); failed != nil {
		output, _ := os.ReadFile(filepath.Join(dir, "output"))
		t.Fatalf("the story has failed: %v\n%s%s", err, boot, output)
	}
}

// newCgroup creates the cgroup that systemd sees as the root, and returns its descriptor.
func newCgroup(t *testing.T) int {
	t.Helper()
	mounted, _, _ := strings.Cut(shell(t, ".", "findmnt -n -t cgroup2 -o TARGET || true"), "\n")
	if mounted == "" {
		t.Skip("this test needs a mounted cgroup2 file system")
	}
	root, err := os.MkdirTemp(filepath.Join(mounted, shell(t, ".", "sed -n s/^0:://p /proc/self/cgroup")), "jeton-test-")
	if err != nil {
		t.Skipf("this test needs to create a cgroup: %v", err)
	}
	t.Cleanup(func() {
		var groups []string
		_ = filepath.WalkDir(root, func(path string, entry fs.DirEntry, err error) error {
			if err == nil && entry.IsDir() {
				groups = append(groups, path)
			}
			return nil
		})
		for _, group := range slices.Backward(groups) {
			testkit.Eventually(t, "the cgroup is removed", func() error { return os.Remove(group) })
		}
	})
	dir, err := os.Open(root)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { dir.Close() })
	return int(dir.Fd())
}
