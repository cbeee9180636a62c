package install

import "testing"

func TestFromAGitURL(t *testing.T) {
	env := []string{"REPOSITORY=" + publish(t)}

	t.Run("a user without root installs into a prefix", func(t *testing.T) {
		onNewMachine(t, env, `
			clone
			fails developer make install
			developer make install 'PREFIX=~/.local'
			leave
			start_dev
			protect`,
			protected("you cannot write to /usr/bin", "installed /run/home/.local/bin/jeton", "service was left out")...)
	})

	t.Run("root without Go installs the service that a user has built", func(t *testing.T) {
		onNewMachine(t, env, `
			clone
			fails make install
			developer make build
			make install
			leave
			echo 'path.data: /var/lib/jeton' >/etc/jeton/jeton.yml
			start_service /usr/lib/systemd/system/jeton.service
			protect`,
			protected("Go is not in the PATH. Run make build", "installed /usr/bin/jeton")...)
	})

	// macOS lets nobody write to /usr/bin. The story imitates that, and the system's name.
	t.Run("root on macOS installs into /usr/local, without systemd", func(t *testing.T) {
		onNewMachine(t, env, `
			clone
			developer make build
			mkdir /run/macos
			printf '#!/bin/sh\necho Darwin\n' >/run/macos/uname
			chmod +x /run/macos/uname
			PATH=/run/macos:$PATH
			mount --bind -o ro /usr/bin /usr/bin
			fails make install PREFIX=/usr
			make install
			/usr/local/bin/jeton version
			test ! -e /usr/local/lib/systemd/system/jeton.service`,
			"even root cannot write to /usr/bin", "installed /usr/local/bin/jeton", "No service was installed")
	})

	t.Run("a packager installs into a directory, and again after a change", func(t *testing.T) {
		onNewMachine(t, env, `
			clone
			developer make install 'DESTDIR=/run/home/a stage' PREFIX=/usr/local
			test ! -e /etc/jeton
			test ! -e /usr/local/bin/jeton
			echo 'package main; func init() { version = "changed" }' >cmd/jeton/changed.go
			developer make install 'DESTDIR=/run/home/a stage' PREFIX=/usr/local
			cd '/run/home/a stage/usr/local'
			bin/jeton version
			ls lib/sysusers.d/jeton.conf lib/tmpfiles.d/jeton.conf
			grep ExecStart lib/systemd/system/jeton.service`,
			"jeton changed ", "ExecStart=/usr/local/bin/jeton start")
	})
}
