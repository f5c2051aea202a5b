// Siem takes CloudEvents over HTTP with the CloudEvents project's own SDK, and
// prints each valid one as a line of JSON, with the extension "mode": batch or
// single.
//
//	siem -listen ADDRESS:PORT [-cert FILE -key FILE] [-authorization VALUE] [-interim]
package main

import (
	"encoding/json"
	"flag"
	"log"
	"net/http"
	"os"

	"github.com/cloudevents/sdk-go/v2/event"
	cehttp "github.com/cloudevents/sdk-go/v2/protocol/http"
)

func read(r *http.Request) (events []event.Event, mode string, err error) {
	if cehttp.IsHTTPBatch(r.Header) {
		events, err = cehttp.NewEventsFromHTTPRequest(r)
		return events, "batch", err
	}
	one, err := cehttp.NewEventFromHTTPRequest(r)
	if err != nil {
		return nil, "", err
	}
	return []event.Event{*one}, "single", nil
}

func main() {
	listen := flag.String("listen", "", "")
	cert := flag.String("cert", "", "")
	key := flag.String("key", "", "")
	authorization := flag.String("authorization", "", "")
	interim := flag.Bool("interim", false, "answer 102, then 503, and keep nothing")
	flag.Parse()

	http.HandleFunc("POST /events", func(w http.ResponseWriter, r *http.Request) {
		if r.Header.Get("Authorization") != *authorization {
			w.WriteHeader(http.StatusUnauthorized)
			return
		}
		if *interim {
			w.WriteHeader(http.StatusProcessing)
			w.WriteHeader(http.StatusServiceUnavailable)
			return
		}
		events, mode, err := read(r)
		for i := 0; err == nil && i < len(events); i++ {
			events[i].SetExtension("mode", mode)
			if err = events[i].Validate(); err == nil {
				err = json.NewEncoder(os.Stdout).Encode(events[i])
			}
		}
		if err != nil {
			log.Print(err)
			w.WriteHeader(http.StatusBadRequest)
		}
	})
	if *cert != "" {
		log.Fatal(http.ListenAndServeTLS(*listen, *cert, *key, nil))
	}
	log.Fatal(http.ListenAndServe(*listen, nil))
}
