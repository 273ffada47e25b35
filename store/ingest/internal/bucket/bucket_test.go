package bucket

import (
	"errors"
	"net/http"
	"net/url"
	"strings"
	"testing"

	"github.com/Azure/azure-sdk-for-go/sdk/azcore"
)

// These tests make no requests; those in package formats use an S3 server.

func TestAzureAddresses(t *testing.T) {
	t.Setenv("AZURE_STORAGE_CONNECTION_STRING", "")
	t.Setenv("AZURE_STORAGE_SAS_TOKEN", "?sig=secret")
	t.Setenv("AZURE_STORAGE_ACCOUNT", "acme")
	for authority, want := range map[string]string{
		"logs":                           "https://acme.blob.core.windows.net/logs?sig=secret",
		"logs@hdfs.dfs.core.windows.net": "https://hdfs.blob.core.windows.net/logs?sig=secret",
	} {
		if client, err := azureClient(authority); err != nil || client.URL() != want {
			t.Errorf("%s: want %s: %v", authority, want, err)
		}
		if err := explainAzure(&url.Error{URL: want, Err: errors.New("timeout")}); strings.Contains(err.Error(), "secret") {
			t.Errorf("the SAS token is shown: %v", err)
		}
	}
}

func TestAzureNamesAnArchivedBlob(t *testing.T) {
	for code, want := range map[string]bool{"BlobArchived": true, "BlobBeingRehydrated": true, "LeaseAlreadyPresent": false} {
		if err := explainAzure(&azcore.ResponseError{ErrorCode: code, StatusCode: http.StatusConflict}); errors.Is(err, ErrArchived) != want {
			t.Errorf("%s: %v", code, err)
		}
	}
}
