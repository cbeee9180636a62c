package client_test

import (
	"context"
	"errors"
	"fmt"
	"log"
	"net/http"
	"os"
	"time"

	"jeton/client"
)

var (
	ctx   = context.Background()
	jeton *client.Client
)

func ExampleClient_Protect() {
	hello := http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		caller, _ := client.CallerFrom(r.Context())
		fmt.Fprintf(w, "Hello, %s!\n", caller.Name)
	})

	jeton, err := client.New(client.FromEnv())
	if err != nil {
		log.Fatal(err)
	}
	log.Fatal(http.ListenAndServeTLS(":8443", "service.crt", "service.key", jeton.Protect(hello, "account=apps/*")))
}

// A pod logs in with the service account token that Kubernetes projects into it.
func ExampleClient_Transport() {
	orders := &http.Client{Transport: jeton.Transport(client.Login{
		Account: "apps/report",
		JWT:     client.File("/var/run/secrets/jeton/token"),
		Roles:   []string{"orders-read"},
	}, nil)}

	resp, err := orders.Get("https://orders.example/today")
	if err != nil {
		log.Fatal(err)
	}
	defer resp.Body.Close()
	fmt.Println(resp.Status)
}

func ExampleActionsJWT() {
	jwt := client.ActionsJWT(os.Getenv("ACTIONS_ID_TOKEN_REQUEST_URL"), os.Getenv("ACTIONS_ID_TOKEN_REQUEST_TOKEN"), "https://jeton.example")
	token, err := jeton.Login(ctx, client.Login{Account: "apps/deploy", JWT: jwt})
	if err != nil {
		log.Fatal(err)
	}
	fmt.Println("logged in until", token.Expires)
}

func ExampleClient_CreateToken() {
	token, err := jeton.CreateToken(ctx, "apps/ci", "build", client.TokenOptions{Lifetime: 90 * 24 * time.Hour})
	if errors.Is(err, client.ErrExists) {
		token, err = jeton.RotateToken(ctx, "apps/ci", "build", client.RotateOptions{Grace: time.Hour})
	}
	if err != nil {
		log.Fatal(err)
	}
	fmt.Println(token.Value.Reveal())
}

// This revokes every token that nobody has used for 90 days.
func ExampleClient_AllTokens() {
	for token, err := range jeton.AllTokens(ctx, 90*24*time.Hour) {
		if err == nil {
			err = jeton.RevokeToken(ctx, token.Account, token.Name)
		}
		if err != nil {
			log.Fatal(err)
		}
	}
}

func ExampleClient_Do() {
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, "/_cluster/health", nil)
	if err != nil {
		log.Fatal(err)
	}
	resp, err := jeton.Do(req)
	if err != nil {
		log.Fatal(err)
	}
	defer resp.Body.Close()
	fmt.Println(resp.Status)
}

func ExampleSecret() {
	token := client.IssuedToken{Name: "build", Value: "AAEAAWFwcHM"}
	fmt.Println(token.Value, token.Value.Reveal())
	// Output: [redacted] AAEAAWFwcHM
}
