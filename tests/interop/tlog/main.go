// Tlog has other people's verifiers read the log that a node serves: Go's own
// (golang.org/x/mod/sumdb), Tessera's fsck, and Torchwood's client.  Each case
// is one line, "ok ..." or "not ok ...".
//
//	tlog -url http://ADDRESS:8080/log -keys FILE -cosigners FILE [-old CHECKPOINT] [-proof FILE]
//
// The keys are what `quorate trust verify --keys` writes, CHECKPOINT is an older
// one of the same log.
package main

import (
	"bytes"
	"context"
	"encoding/base64"
	"errors"
	"flag"
	"fmt"
	"net/url"
	"os"
	"strings"

	"filippo.io/torchwood"
	formats "github.com/transparency-dev/formats/note"
	"github.com/transparency-dev/merkle/rfc6962"
	"github.com/transparency-dev/tessera/api"
	"github.com/transparency-dev/tessera/client"
	"github.com/transparency-dev/tessera/fsck"
	"golang.org/x/mod/sumdb/note"
	"golang.org/x/mod/sumdb/tlog"
)

var failed bool

func report(claim string, err error) {
	if err == nil {
		fmt.Printf("ok %s\n", claim)
		return
	}
	failed = true
	fmt.Printf("not ok %s\n#   %s\n", claim, strings.ReplaceAll(err.Error(), "\n", "\n#   "))
}

func must[T any](v T, err error) T {
	if err != nil {
		report("what the checks stand on", err)
		os.Exit(1)
	}
	return v
}

// open verifies a checkpoint, which most of the keys have to have signed.
// Its other lines are their cosignatures.
func open(text []byte, keys []note.Verifier) (cp torchwood.Checkpoint, err error) {
	n, err := note.Open(text, note.VerifierList(keys...))
	if err != nil {
		return cp, err
	}
	if len(n.Sigs) <= len(keys)/2 || len(n.UnverifiedSigs) != len(n.Sigs) {
		return cp, fmt.Errorf("%d good signatures, %d others", len(n.Sigs), len(n.UnverifiedSigs))
	}
	if cp, err = torchwood.ParseCheckpoint(n.Text); err == nil && cp.Origin != keys[0].Name() {
		err = fmt.Errorf("origin %q, keys of %q", cp.Origin, keys[0].Name())
	}
	return cp, err
}

// sumdb proves some entries, and that the older tree is the new one's past.
func sumdb(ctx context.Context, f *torchwood.TileFetcher, old, now tlog.Tree) error {
	hashes := torchwood.TileHashReaderWithContext(ctx, now, f)
	for n := int64(0); n < now.N; n = 2*n + 1 {
		proof, err := tlog.ProveRecord(now.N, n, hashes)
		if err != nil {
			return err
		}
		leaf, err := hashes.ReadHashes([]int64{tlog.StoredHashIndex(0, n)})
		if err != nil {
			return err
		}
		if err := tlog.CheckRecord(proof, now.N, now.Hash, n, leaf[0]); err != nil {
			return fmt.Errorf("entry %d: %w", n, err)
		}
	}
	proof, err := tlog.ProveTree(now.N, old.N, hashes)
	if err != nil {
		return err
	}
	return tlog.CheckTree(proof, now.N, now.Hash, old.N, old.Hash)
}

// entries reads all of them, each of which the client finds in the tree.
func entries(ctx context.Context, f *torchwood.TileFetcher, tree tlog.Tree) error {
	c, err := torchwood.NewClient(f)
	if err != nil {
		return err
	}
	next := int64(0)
	for next < tree.N && c.Err() == nil {
		for i, entry := range c.Entries(ctx, tree, next) {
			if i != next || len(entry) != 74 {
				return fmt.Errorf("entry %d of %d bytes, expected entry %d", i, len(entry), next)
			}
			next++
		}
	}
	return c.Err()
}

func leafHashes(bundle []byte) (hashes [][]byte, err error) {
	var b api.EntryBundle
	if err := b.UnmarshalText(bundle); err != nil {
		return nil, err
	}
	for _, e := range b.Entries {
		hashes = append(hashes, rfc6962.DefaultHasher.HashLeaf(e))
	}
	return hashes, nil
}

// proof checks a c2sp.org/tlog-proof with what Go has for its parts.
func proof(ctx context.Context, f *torchwood.TileFetcher, text []byte, keys []note.Verifier) error {
	head, rest, _ := bytes.Cut(text, []byte("\n\n"))
	lines := strings.Split(string(head), "\n")
	cp, err := open(rest, keys)
	if err != nil {
		return err
	}
	var n int64
	if lines[0] != "c2sp.org/tlog-proof@v1" || len(lines) < 3 {
		return errors.New("it begins otherwise")
	}
	if _, err := fmt.Sscanf(lines[2], "index %d", &n); err != nil {
		return err
	}
	var path tlog.RecordProof
	for _, line := range lines[3:] {
		var h tlog.Hash
		if k, err := base64.StdEncoding.Decode(h[:], []byte(line)); err != nil || k != len(h) {
			return fmt.Errorf("%q is no hash", line)
		}
		path = append(path, h)
	}
	c, err := torchwood.NewClient(f)
	if err != nil {
		return err
	}
	entry, _, err := c.Entry(ctx, cp.Tree, n)
	if err != nil {
		return err
	}
	return tlog.CheckRecord(path, cp.N, cp.Hash, n, tlog.RecordHash(entry))
}

// cosigned demands all of these cosigners.
func cosigned(text []byte, keys []string) error {
	for _, key := range keys {
		v := must(formats.NewVerifierForCosignatureV1(key))
		if _, err := note.Open(text, note.VerifierList(v)); err != nil {
			return fmt.Errorf("%s: %w", v.Name(), err)
		}
	}
	if len(keys) == 0 {
		return errors.New("there is no key")
	}
	return nil
}

func main() {
	base := flag.String("url", "", "")
	keysFile := flag.String("keys", "", "")
	cosignersFile := flag.String("cosigners", "", "")
	oldFile := flag.String("old", "", "")
	proofFile := flag.String("proof", "", "")
	flag.Parse()
	ctx := context.Background()

	var keys []note.Verifier
	for _, line := range strings.Fields(string(must(os.ReadFile(*keysFile)))) {
		keys = append(keys, must(note.NewVerifier(line)))
	}
	f := must(torchwood.NewTileFetcher(*base))
	text := must(f.ReadEndpoint(ctx, "checkpoint"))
	now, err := open(text, keys)
	report("sumdb/note takes the checkpoint", err)
	report("transparency-dev's verifier takes each node's cosignature",
		cosigned(text, strings.Fields(string(must(os.ReadFile(*cosignersFile))))))
	old, err := open(must(os.ReadFile(*oldFile)), keys)
	report("and an older one", err)
	report(fmt.Sprintf("sumdb/tlog proves entries of %d, and the tree of %d", now.N, old.N),
		sumdb(ctx, f, old.Tree, now.Tree))
	report("Torchwood's client reads every entry", entries(ctx, f, now.Tree))
	report("a tlog-proof holds", proof(ctx, f, must(os.ReadFile(*proofFile)), keys))

	src := must(client.NewHTTPFetcher(must(url.Parse(*base+"/")), nil))
	for _, key := range keys { // it takes one
		report(fmt.Sprintf("Tessera's fsck rebuilds the tree, with key %08x", key.KeyHash()),
			fsck.New(key.Name(), key, src, leafHashes, fsck.Opts{N: 2}).Check(ctx))
	}
	if failed {
		os.Exit(1)
	}
}
