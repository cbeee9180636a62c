//go:build linux

package main

import (
	"context"
	"encoding/binary"
	"encoding/json"
	"fmt"
	"net/http"
	"path/filepath"
	"slices"
	"strings"

	"golang.org/x/sync/errgroup"
	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials/insecure"
)

// startEtcd starts the program given with -etcd. The leader comes first.
func startEtcd(dir string, n int) (*processes, error) {
	p := new(processes)
	var peers, members []string
	for i := range n {
		peers = append(peers, "http://"+freeAddress())
		members = append(members, fmt.Sprintf("node%d=%s", i, peers[i]))
	}
	for i := range n {
		url, data := "http://"+freeAddress(), filepath.Join(dir, fmt.Sprintf("etcd%d", i))
		err := p.run(url, data+".log", *etcd, "--name", fmt.Sprintf("node%d", i), "--data-dir", data, "--log-level", "error",
			"--listen-client-urls", url, "--advertise-client-urls", url, "--listen-peer-urls", peers[i], "--initial-advertise-peer-urls", peers[i],
			"--initial-cluster", strings.Join(members, ","), "--quota-backend-bytes", "8589934592")
		if err != nil {
			return nil, err
		}
	}
	if _, err := firstThatWorks(p, etcdPut); err != nil {
		return nil, err
	}
	leader, err := etcdLeader(p)
	if err != nil {
		return nil, err
	}
	return &processes{
		urls: slices.Concat(p.urls[leader:], p.urls[:leader]),
		pids: slices.Concat(p.pids[leader:], p.pids[:leader]),
	}, nil
}

// etcdLeader returns which process leads.
func etcdLeader(p *processes) (int, error) {
	for i, url := range p.urls {
		var status struct {
			Leader string
			Header struct {
				MemberID string `json:"member_id"`
			}
		}
		res, err := http.Post(url+"/v3/maintenance/status", "application/json", http.NoBody)
		if err == nil {
			err = json.NewDecoder(res.Body).Decode(&status)
			_ = res.Body.Close()
		}
		if err != nil {
			return 0, fmt.Errorf("ask etcd for its leader: %w", err)
		}
		if status.Leader == status.Header.MemberID {
			return i, nil
		}
	}
	return 0, fmt.Errorf("etcd has no leader")
}

// etcdValue is as long as the record of a token.
var etcdValue = strings.Repeat("v", 200)

// etcdPut prepares clients that put a value under a new key.
func etcdPut(url string) func() (client, error) {
	return etcdClients(url, func(conn *grpc.ClientConn) error { return putKey(conn, randomName()) })
}

// fillEtcd stores this many keys, and returns a call that reads each key in turn. The reads are serializable,
// which means that the member does not ask the leader.
func fillEtcd(url string, count int) (read etcdCall, err error) {
	conn, err := dialEtcd(url)
	if err != nil {
		return nil, err
	}
	defer conn.Close()
	keys := make([]string, count)
	var storing errgroup.Group
	storing.SetLimit(256)
	for i := range keys {
		keys[i] = randomName()
		storing.Go(func() error { return putKey(conn, keys[i]) })
	}
	return func(conn *grpc.ClientConn) error { return readKey(conn, keys[numbers.Add(1)%int64(count)]) }, storing.Wait()
}

type etcdCall func(*grpc.ClientConn) error

// separateEtcdClients prepares clients with a connection each, like the clients of Jeton.
func separateEtcdClients(url string, call etcdCall) func() (client, error) {
	return func() (client, error) {
		conn, err := dialEtcd(url)
		return client{do: func() error { return call(conn) }, close: func() { _ = conn.Close() }}, err
	}
}

// etcdClients prepares clients that share one connection, as the users of etcd's own client do. That is etcd's best
// case, because concurrent calls then share their system calls. The connection stays open until the program exits.
func etcdClients(url string, call etcdCall) func() (client, error) {
	conn, err := dialEtcd(url)
	return func() (client, error) {
		return client{do: func() error { return call(conn) }, close: func() {}}, err
	}
}

func dialEtcd(url string) (*grpc.ClientConn, error) {
	return grpc.NewClient(strings.TrimPrefix(url, "http://"),
		grpc.WithTransportCredentials(insecure.NewCredentials()), grpc.WithDefaultCallOptions(grpc.ForceCodec(rawCodec{})))
}

// The tags of the fields of etcdserverpb's PutRequest and RangeRequest.
const (
	keyTag          = 1<<3 | 2
	valueTag        = 2<<3 | 2
	serializableTag = 7 << 3
)

func stringField(tag byte, value string) []byte {
	return append(binary.AppendUvarint([]byte{tag}, uint64(len(value))), value...)
}

func putKey(conn *grpc.ClientConn, key string) error {
	request := append(stringField(keyTag, key), stringField(valueTag, etcdValue)...)
	return conn.Invoke(context.Background(), "/etcdserverpb.KV/Put", request, new([]byte))
}

func readKey(conn *grpc.ClientConn, key string) error {
	var response []byte
	err := conn.Invoke(context.Background(), "/etcdserverpb.KV/Range", append(stringField(keyTag, key), serializableTag, 1), &response)
	if err == nil && len(response) < len(etcdValue) {
		return fmt.Errorf("etcd does not have the key %s", key)
	}
	return err
}

// rawCodec passes encoded messages through, so that this module need not depend on etcd's.
type rawCodec struct{}

func (rawCodec) Name() string { return "proto" }

func (rawCodec) Marshal(request any) ([]byte, error) { return request.([]byte), nil }

func (rawCodec) Unmarshal(data []byte, response any) error {
	*response.(*[]byte) = data
	return nil
}
