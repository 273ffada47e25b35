package config

import "testing"

func TestWhichAPIUsesItsOwnCertificate(t *testing.T) {
	for c, want := range map[APIConfig]bool{
		{}: false, {TCP: "127.0.0.1:1"}: false, {TCP: "[::1]:1"}: false, {TCP: "localhost:1"}: false,
		{TCP: ":1"}: true, {TCP: "0.0.0.0:1"}: true, {TCP: "10.0.0.1:1"}: true, {TCP: "karasu.test:1"}: true,
		{TCP: ":1", TLSCert: "cert.pem"}: false, {TCP: ":1", PlainHTTP: new(true)}: false, {TCP: ":1", KeepsPlainHTTP: true}: false,
		{TCP: "127.0.0.1:1", PlainHTTP: new(false)}: true,
	} {
		if got := c.UsesOwnCertificate(); got != want {
			t.Errorf("%+v: %t", c, got)
		}
	}
}

func TestWhichAPIExposesTokens(t *testing.T) {
	const proxy = "https://karasu.test"
	plain := new(true)
	for c, want := range map[APIConfig]bool{
		{}: false, {PlainHTTP: plain}: false, {TCP: ":1"}: false, {TCP: "127.0.0.1:1"}: false, {TCP: "localhost:1", PlainHTTP: plain}: false,
		{TCP: ":1", PlainHTTP: plain}: true, {TCP: "10.0.0.1:1", KeepsPlainHTTP: true}: true,
		{TCP: ":1", PlainHTTP: plain, URL: proxy}: false, {TCP: ":1", PlainHTTP: plain, TLSCert: "cert.pem"}: false,
		{TCP: ":1", PlainHTTP: plain, URL: "http://localhost:1"}: true, {TCP: "127.0.0.1:1", URL: "http://karasu.test"}: true,
	} {
		if got := c.ExposesTokens(); got != want {
			t.Errorf("%+v: %t", c, got)
		}
	}
}
