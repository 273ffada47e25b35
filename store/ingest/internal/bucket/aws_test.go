package bucket

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// isolateAWS leaves the SDK only a configuration file, and a server in place of STS and the instance metadata.
func isolateAWS(t *testing.T, configFile, server string) {
	t.Helper()
	for _, pair := range os.Environ() {
		if name, _, _ := strings.Cut(pair, "="); strings.HasPrefix(name, "AWS_") {
			t.Setenv(name, "")
		}
	}
	for name, value := range map[string]string{
		"HOME": filepath.Dir(configFile), "AWS_CONFIG_FILE": configFile, "AWS_SHARED_CREDENTIALS_FILE": os.DevNull, "AWS_ENDPOINT_URL_STS": server,
		"AWS_EC2_METADATA_DISABLED": "true", "AWS_EC2_METADATA_SERVICE_ENDPOINT": server,
	} {
		t.Setenv(name, value)
	}
}

// serveBucket lists one object for requests that are signed for a region. Like AWS, it does not reveal the region ap-east-1.
func serveBucket(t *testing.T, key, region string) string {
	t.Helper()
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch {
		case r.URL.Query().Has("location") && region != "ap-east-1":
			_, _ = fmt.Fprintf(w, `<LocationConstraint>%s</LocationConstraint>`, region)
		case strings.Contains(r.Header.Get("Authorization"), "/"+region+"/"):
			_, _ = fmt.Fprintf(w, `<ListBucketResult><Contents><Key>%s</Key></Contents></ListBucketResult>`, key)
		default:
			w.WriteHeader(http.StatusBadRequest)
			_, _ = fmt.Fprint(w, `<Error><Code>IllegalLocationConstraintException</Code></Error>`)
		}
	}))
	t.Cleanup(server.Close)
	return server.URL
}

func TestTheConfiguredRegionAndEndpointAreUsed(t *testing.T) {
	own, other := serveBucket(t, "own", "us-east-1"), serveBucket(t, "other", "us-east-1")
	for name, c := range map[string]struct{ bucketRegion, env, profile, want string }{
		"a newer region":             {"ap-east-1", "AWS_REGION=ap-east-1", "", "global"},
		"a profile's region":         {"ap-east-1", "", "region = ap-east-1", "global"},
		"a newer region, unset":      {"ap-east-1", "", "", "set AWS_REGION"},
		"a bucket in another region": {"eu-west-1", "AWS_REGION=us-west-2", "", "global"},
		"a profile's endpoint":       {"us-east-1", "", "endpoint_url = " + own, "own"},
		"a profile's S3 endpoint":    {"us-east-1", "", "endpoint_url = " + other + "\nservices = s\n[services s]\ns3 =\n  endpoint_url = " + own, "own"},
		"the environment's endpoint": {"us-east-1", "AWS_ENDPOINT_URL=" + own, "endpoint_url = " + other, "own"},
		"an ignored endpoint":        {"us-east-1", "", "ignore_configured_endpoint_urls = true\nendpoint_url = " + own, "global"},
	} {
		t.Run(name, func(t *testing.T) {
			global, file := serveBucket(t, "global", c.bucketRegion), filepath.Join(t.TempDir(), "config")
			if err := os.WriteFile(file, []byte("[default]\naws_access_key_id = test\naws_secret_access_key = test\n"+c.profile+"\n"), 0o600); err != nil {
				t.Fatal(err)
			}
			isolateAWS(t, file, global)
			if name, value, ok := strings.Cut(c.env, "="); ok {
				t.Setenv(name, value)
			}
			s, err := openS3At(t.Context(), "logs", global)
			if err != nil {
				t.Fatal(err)
			}
			got := ""
			for o, err := range s.list(t.Context(), "") {
				got += fmt.Sprint(o.key, " ", err)
			}
			if !strings.Contains(got, c.want) {
				t.Errorf("listed %q, want %q", got, c.want)
			}
		})
	}
}

func TestTheSelectedAWSCredentialsAreUsedOrReported(t *testing.T) {
	sts := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if strings.HasPrefix(r.URL.Path, "/latest") {
			t.Error("instance metadata was requested although it is disabled")
		}
		w.WriteHeader(http.StatusForbidden)
		_, _ = fmt.Fprint(w, `<ErrorResponse><Error><Code>AccessDenied</Code><Message>role refused</Message></Error></ErrorResponse>`)
	}))
	defer sts.Close()
	dir := t.TempDir()
	file := filepath.Join(dir, "config")
	if err := os.WriteFile(file, []byte(`[profile process]
credential_process = echo '{"Version": 1, "AccessKeyId": "test", "SecretAccessKey": "test"}'
[profile role]
role_arn = arn:aws:iam::123456789012:role/logs
source_profile = process
`), 0o600); err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct{ env, want string }{
		{"", "no AWS credentials were found"},
		{"AWS_PROFILE=process", "the credentials need"},
		{"AWS_PROFILE=role", "role refused"},
		{"AWS_PROFILE=mistyped", "mistyped"},
		{"AWS_ROLE_ARN=arn:aws:iam::123456789012:role/logs", "role refused"},
	} {
		t.Run(c.want, func(t *testing.T) {
			isolateAWS(t, file, sts.URL)
			t.Setenv("AWS_ENDPOINT_URL_S3", sts.URL)
			if name, value, ok := strings.Cut(c.env, "="); ok {
				if t.Setenv(name, value); name == "AWS_ROLE_ARN" {
					t.Setenv("AWS_WEB_IDENTITY_TOKEN_FILE", file)
				}
			}
			s, err := openS3(t.Context(), "logs")
			got := fmt.Sprint(err)
			if opened, ok := s.(*s3Store); ok {
				got = opened.denied
			}
			if !strings.Contains(got, c.want) {
				t.Errorf("%s: %s", c.env, got)
			}
		})
	}
}
