module quorate/chaos

go 1.26.0

require (
	github.com/anishathalye/porcupine v1.3.1
	golang.org/x/crypto v0.57.0
	golang.org/x/mod v0.41.0
	golang.org/x/net v0.58.0
	golang.org/x/sys v0.48.0
)
