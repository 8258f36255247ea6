// Uploads blobs and manifests to one repository. A blob that the repository has is skipped, and one from
// another repository is mounted if the registry allows it. An upload restarts from the beginning if the
// connection breaks.
#pragma once
#include "engine/images/registry/client.h"
#include "image/config.h"
#include "image/progress.h"

namespace panal {

struct BlobUpload {
  LayerBlob blob;    // as uploaded; no digest before the first compression
  std::string text;  // the content, unless `file` is set
  std::string file;
  int64_t file_bytes = 0;
  std::string gzip_of;     // the diff ID; if set, the file is compressed with gzip
  std::string mount_from;  // a repository of the same registry that has the blob; needs its digest
};

class BlobUploader {
 public:
  BlobUploader(RegistryClient& client, RegistrySession& session) : client_(client), session_(session) {}
  // Returns the blob as the registry stores it. The progress lines have no ID, and count the bytes read from
  // the file.
  Task<Result<LayerBlob>> send(BlobUpload upload, ProgressCallback on_status = {});
  // `reference` is a tag or the manifest's digest.
  Task<Result<>> send_manifest(std::string reference, std::string text);

 private:
  Task<Result<bool>> has_blob(std::string digest);
  Task<bool> try_mount(const BlobUpload& upload, std::string& location);
  Task<Result<std::string>> start_upload();
  Task<Result<HttpResponse>> upload_monolithic(std::string location, const BlobUpload& upload,
                                               std::function<void(int64_t)> progress);
  Task<Result<HttpResponse>> upload_compressed(std::string location, const BlobUpload& upload,
                                               LayerBlob& sent, std::function<void(int64_t)> progress);

  RegistryClient& client_;
  RegistrySession& session_;
};

}  // namespace panal
