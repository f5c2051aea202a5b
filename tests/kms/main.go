// A signing program on go.step.sm/crypto, the library inside step-kms-plugin, with only the
// back ends that the tests run.
//
//	create URI p256|p384|rsa3072    prints the new key's URI
//	key URI
//	sign URI HEXDIGEST
package main

import (
	"context"
	"crypto"
	"crypto/ecdsa"
	"crypto/rand"
	"encoding/base64"
	"encoding/hex"
	"fmt"
	"io/fs"
	"log"
	"os"

	"go.step.sm/crypto/kms"
	"go.step.sm/crypto/kms/apiv1"
	_ "go.step.sm/crypto/kms/awskms"
	_ "go.step.sm/crypto/kms/tpmkms"
)

var algorithms = map[string]apiv1.SignatureAlgorithm{
	"p256":    apiv1.ECDSAWithSHA256,
	"p384":    apiv1.ECDSAWithSHA384,
	"rsa3072": apiv1.SHA256WithRSA,
}

func must[T any](value T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return value
}

func manager(uri string) kms.KeyManager {
	return must(kms.New(context.Background(), apiv1.Options{URI: uri}))
}

func create(uri, kind string) string {
	request := apiv1.CreateKeyRequest{Name: uri, SignatureAlgorithm: algorithms[kind]}
	if kind == "rsa3072" {
		request.Bits = 3072
	}
	return must(manager(uri).CreateKey(&request)).Name
}

// As in step-kms-plugin, the key decides the hash, whatever the digest's length.
func sign(uri string, digest []byte) []byte {
	signer := must(manager(uri).CreateSigner(&apiv1.CreateSignerRequest{SigningKey: uri}))
	hash := crypto.SHA256
	if key, ok := signer.Public().(*ecdsa.PublicKey); ok && key.Params().BitSize == 384 {
		hash = crypto.SHA384
	}
	return must(signer.Sign(rand.Reader, digest, hash))
}

func main() {
	log.SetFlags(0)
	switch a := os.Args[1:]; {
	case len(a) == 3 && a[0] == "create":
		fmt.Println(create(a[1], a[2]))
	case len(a) == 2 && a[0] == "key":
		fmt.Printf("%s", must(fs.ReadFile(must(kms.KeyFS(context.Background(), a[1])), a[1])))
	case len(a) == 3 && a[0] == "sign":
		fmt.Println(base64.StdEncoding.EncodeToString(sign(a[1], must(hex.DecodeString(a[2])))))
	default:
		log.Fatal("usage: create URI TYPE | key URI | sign URI HEXDIGEST")
	}
}
