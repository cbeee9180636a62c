package cli

import (
	"errors"
	"slices"
	"strconv"
	"sync"
	"sync/atomic"
	"testing"
)

func TestFetchEachYieldsConcurrentResultsInOrderUntilAnError(t *testing.T) {
	var names, yielded []string
	for i := range 3 * fetchedAtOnce {
		names = append(names, strconv.Itoa(i))
	}
	const failing = fetchedAtOnce + 1
	refused := errors.New("refused")
	var fetched atomic.Int64
	var firstBatch sync.WaitGroup
	firstBatch.Add(fetchedAtOnce)
	fetch := func(name string) (string, error) {
		if fetched.Add(1) <= fetchedAtOnce {
			firstBatch.Done()
		}
		firstBatch.Wait()
		if name == names[failing] {
			return "", refused
		}
		return name, nil
	}
	err := FetchEach(names, fetch, func(_, result string, err error) error {
		if err == nil {
			yielded = append(yielded, result)
		}
		return err
	})
	if !errors.Is(err, refused) || !slices.Equal(yielded, names[:failing]) || fetched.Load() != 2*fetchedAtOnce {
		t.Errorf("got the error %v after %d requests and the results %v", err, fetched.Load(), yielded)
	}
}
