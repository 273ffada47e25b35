package bucket

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"iter"
	"net/http"
	"net/url"
	"os"
	"strings"

	"github.com/Azure/azure-sdk-for-go/sdk/azcore"
	"github.com/Azure/azure-sdk-for-go/sdk/azidentity"
	"github.com/Azure/azure-sdk-for-go/sdk/storage/azblob/blob"
	"github.com/Azure/azure-sdk-for-go/sdk/storage/azblob/container"
)

type azureStore struct{ client *container.Client }

func openAzure(_ context.Context, authority string) (store, error) {
	client, err := azureClient(authority)
	return azureStore{client}, explainAzure(err)
}

// azureClient accepts CONTAINER, or CONTAINER@HOST as in abfss and wasbs URLs.
func azureClient(authority string) (*container.Client, error) {
	o := &container.ClientOptions{}
	o.Transport, o.Retry.MaxRetries = &http.Client{Transport: transport()}, attempts-1
	name, host, _ := strings.Cut(authority, "@")
	if connection := os.Getenv("AZURE_STORAGE_CONNECTION_STRING"); connection != "" && host == "" {
		return container.NewClientFromConnectionString(connection, name, o)
	}
	account, domain, _ := strings.Cut(cmp.Or(host, os.Getenv("AZURE_STORAGE_ACCOUNT")), ".")
	if account == "" {
		return nil, errors.New("set AZURE_STORAGE_ACCOUNT, or use abfss://CONTAINER@ACCOUNT.dfs.core.windows.net/PREFIX")
	}
	address := fmt.Sprintf("https://%s.%s/%s", account, strings.Replace(cmp.Or(domain, "blob.core.windows.net"), "dfs.", "blob.", 1), name)
	if sas := os.Getenv("AZURE_STORAGE_SAS_TOKEN"); sas != "" {
		return container.NewClientWithNoCredential(address+"?"+strings.TrimPrefix(sas, "?"), o)
	}
	if key := os.Getenv("AZURE_STORAGE_KEY"); key != "" {
		credential, err := container.NewSharedKeyCredential(account, key)
		if err != nil {
			return nil, fmt.Errorf("AZURE_STORAGE_KEY: %w", err)
		}
		return container.NewClientWithSharedKeyCredential(address, credential, o)
	}
	credential, err := azidentity.NewDefaultAzureCredential(nil)
	if err != nil {
		return nil, err
	}
	return container.NewClient(address, credential, o)
}

func (s azureStore) list(ctx context.Context, prefix string) iter.Seq2[object, error] {
	return func(yield func(object, error) bool) {
		for pager := s.client.NewListBlobsFlatPager(&container.ListBlobsFlatOptions{Prefix: &prefix}); pager.More(); {
			page, err := pager.NextPage(ctx)
			if err != nil {
				yield(object{}, explainAzure(err))
				return
			}
			for _, item := range value(page.Segment).BlobItems {
				p := value(item.Properties)
				if !yield(object{key: value(item.Name), etag: string(value(p.ETag)), size: value(p.ContentLength), modified: value(p.LastModified)}, nil) {
					return
				}
			}
		}
	}
}

func (s azureStore) get(ctx context.Context, o object, offset int64) (io.ReadCloser, error) {
	etag := azcore.ETag(o.etag)
	res, err := s.client.NewBlobClient(o.key).DownloadStream(ctx, &blob.DownloadStreamOptions{
		Range:            blob.HTTPRange{Offset: offset},
		AccessConditions: &blob.AccessConditions{ModifiedAccessConditions: &blob.ModifiedAccessConditions{IfMatch: &etag}},
	})
	return res.Body, explainAzure(err)
}

// explainAzure shortens the SDK's errors and drops URLs, which may contain a SAS token.
func explainAzure(err error) error {
	if u, ok := errors.AsType[*url.Error](err); ok {
		return u.Err
	}
	switch r, ok := errors.AsType[*azcore.ResponseError](err); {
	case !ok:
		return err
	case r.StatusCode == http.StatusPreconditionFailed:
		return errChanged
	case r.ErrorCode == "BlobArchived", r.ErrorCode == "BlobBeingRehydrated":
		return ErrArchived
	case r.StatusCode == http.StatusForbidden:
		return fmt.Errorf("%s (the account needs the role Storage Blob Data Reader)", r.ErrorCode)
	default:
		return fmt.Errorf("%s (HTTP %d)", r.ErrorCode, r.StatusCode)
	}
}

func value[T any](p *T) (v T) {
	if p != nil {
		v = *p
	}
	return v
}
