package files

import (
	"errors"
	"fmt"
	"iter"
	"log/slog"
	"maps"
	"path/filepath"
	"slices"
	"sync"
	"sync/atomic"

	"jeton/internal/system/localfile"
	"jeton/internal/system/machine"
	"jeton/model/token"
)

// This file, with userfile_*.go, reads the users in a node's own files `users` and `users_roles`, edits
// them for commands, and reloads them when they change.
//
// A line of `users` is NAME:HASH, one of `users_roles` is ROLE:NAME,NAME, both as
// Elasticsearch writes them. Blank lines and comments are ignored; edits keep them and
// write UTF-8. A malformed line affects nothing else: a node reports and skips it.
// Commands refuse to change the files until the line is corrected.
//
// The package does not check whether a role exists. The users in the cluster's replicated
// state are not part of it.

// User is one user of the files.
type User struct {
	Name  string
	Hash  token.Hash
	Roles []string // sorted; shared, so it must not be changed
}

func (u User) equal(other User) bool {
	return u.Hash.Text() == other.Hash.Text() && slices.Equal(u.Roles, other.Roles)
}

// Users are the users of the two files. The value never changes; the zero value is empty.
type Users struct {
	byName map[string]User
}

func combine(hashes map[string]token.Hash, rolesOf map[string][]string) *Users {
	users := &Users{make(map[string]User, len(hashes))}
	for name, hash := range hashes {
		users.byName[name] = User{name, hash, rolesOf[name]}
	}
	return users
}

// Lookup finds a user. It allocates nothing.
func (u *Users) Lookup(name string) (User, bool) {
	user, ok := u.byName[name]
	return user, ok
}

// Names returns the names of all users, sorted.
func (u *Users) Names() []string { return slices.Sorted(maps.Keys(u.byName)) }

// Len returns the number of users.
func (u *Users) Len() int { return len(u.byName) }

// String returns a text with the number of users.
func (u *Users) String() string { return fmt.Sprintf("%d file users", u.Len()) }

func (u *Users) equal(other *Users) bool { return maps.EqualFunc(u.byName, other.byName, User.equal) }

// UserStore has the current users of a node's two files.
type UserStore struct {
	machine   machine.Machine
	log       *slog.Logger
	current   atomic.Pointer[Users]
	followers []*localfile.Follower

	invalid map[string]*atomic.Pointer[localfile.InvalidLines] // for UsersFile and UsersRolesFile

	mu       sync.Mutex // held while a file's new content is processed
	dir      string
	hashes   map[string]token.Hash
	roles    []byte // the content of the roles file
	recovery map[string]token.Hash
	unknown  string // the last logged result of unknownNames

	// commentLike has every user seen so far whose name resembles a comment. The two files are
	// not loaded at the same instant, and in between the roles of "kim #2" must not go to "kim".
	commentLike map[string]bool
}

// openUserStore reads the files in the config directory and reloads them within 5 s of a change.
// The files and the directory need not exist. An unreadable file does not prevent a node
// from starting, and has no entries, as localfile.FollowGrants describes.
func openUserStore(on machine.Machine, dir string, log *slog.Logger) *UserStore {
	s := &UserStore{machine: on, log: log, dir: dir, commentLike: map[string]bool{}}
	s.current.Store(&Users{})
	s.invalid = map[string]*atomic.Pointer[localfile.InvalidLines]{UsersFile: {}, UsersRolesFile: {}}
	s.follow(filepath.Join(dir, UsersRolesFile), func(data []byte) (wrong []UserLineError) {
		s.roles = data
		s.checkNames(data)
		_, wrong = parseUsersRolesFile(data, s.isUser)
		return wrong
	})
	s.follow(filepath.Join(dir, UsersFile), func(data []byte) (wrong []UserLineError) {
		s.hashes, wrong = parseUsersFile(data)
		s.setInvalid(UsersFile, wrong)
		s.remember(maps.Keys(s.hashes))
		s.checkNames(data)
		return wrong
	})
	return s
}

// follow calls load with each new content of a file, and then publishes the users.
func (s *UserStore) follow(path string, load func(data []byte) []UserLineError) {
	s.followers = append(s.followers, localfile.FollowGrants(s.machine, path, s.log, func(data []byte) {
		s.mu.Lock()
		defer s.mu.Unlock()
		s.publish(path, load(data))
	}))
}

func (s *UserStore) isUser(name string) bool {
	_, ok := s.hashes[name]
	return ok || s.commentLike[name]
}

func (s *UserStore) remember(names iter.Seq[string]) {
	for name := range names {
		if resemblesComment(name) {
			s.commentLike[name] = true
		}
	}
}

// checkNames warns about names in the roles file that grant nothing. It reads both files
// again, because an edit changes both and the store may have loaded only one so far.
func (s *UserStore) checkNames(loaded []byte) {
	if loaded == nil {
		return // the file may be withdrawn because reading it hangs
	}
	f, err := readUserFiles(s.dir)
	if err != nil {
		return // the file's follower reports it
	}
	hashes, _ := parseUsersFile(f.users)
	s.remember(maps.Keys(hashes))
	unknown := unknownNames(f.roles, combine(hashes, nil))
	if text := fmt.Sprint(unknown); text != s.unknown {
		s.unknown = text
		s.warn(filepath.Join(s.dir, UsersRolesFile), unknown)
	}
}

func (s *UserStore) warn(path string, wrong []UserLineError) {
	for _, e := range wrong {
		s.log.Warn("an error in a user file", "path", path, "line", e.Line, "reason", e.Err.Error())
	}
}

// Current returns the current users, never nil.
func (s *UserStore) Current() *Users { return s.current.Load() }

// Unreadable returns those of UsersRolesFile and UsersFile whose last read failed.
func (s *UserStore) Unreadable() (files []string) {
	for i, file := range []string{UsersRolesFile, UsersFile} { // in the order in which open follows them
		if s.followers[i].Unreadable() {
			files = append(files, file)
		}
	}
	return files
}

// Invalid returns the invalid lines of a file, which must be UsersFile or UsersRolesFile.
func (s *UserStore) Invalid(file string) localfile.InvalidLines { return *s.invalid[file].Load() }

func (s *UserStore) setInvalid(file string, wrong []UserLineError) {
	var invalid localfile.InvalidLines
	for _, e := range wrong {
		if !errors.Is(e, ErrDuplicateUser) {
			invalid.Add(e.Line, e.Err)
		}
	}
	s.invalid[file].Store(&invalid)
}

// Close stops reloading. Current remains usable.
func (s *UserStore) Close() {
	for _, f := range s.followers {
		f.Close()
	}
}

// publish updates the current users from both files if they have changed. The caller
// holds the lock and has parsed the file at path.
func (s *UserStore) publish(path string, wrong []UserLineError) {
	s.warn(path, wrong)
	rolesOf, inRoles := parseUsersRolesFile(s.roles, s.isUser)
	s.setInvalid(UsersRolesFile, inRoles) // a change of the users can make a line valid
	users := combine(s.hashes, rolesOf)
	for name, hash := range s.recovery {
		users.byName[name] = User{name, hash, []string{"superuser"}}
	}
	if users.equal(s.Current()) {
		return
	}
	s.current.Store(users)
	s.log.Info("loaded the users of the files", "path", path, "users", users.Len())
}
