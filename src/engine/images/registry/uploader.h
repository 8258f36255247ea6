// Blobs into one repository of a registry. What it has is not sent; what it has in another repository is
// mounted from there, where it lets us; the rest goes up, again from the beginning when a connection breaks.
#pragma once
#include "engine/images/registry/client.h"
#include "image/config.h"

namespace panal {

struct BlobUpload {
  LayerBlob blob;    // as it travels; without a digest while nobody knows it: packed for the first time
  std::string text;  // its content; or
  std::string file;  // where that lies
  int64_t file_bytes = 0;
  std::string gzip_of;     // digest of the file's unpacked content: it is packed with gzip on its way
  std::string mount_from;  // a repository of the same registry that has it
};

class BlobUploader {
 public:
  /// "Pushing", with how much of the file has been taken; "Pushed", "Layer already exists" and the like.
  using StatusCallback = std::function<void(const std::string& status, int64_t current, int64_t total)>;

  BlobUploader(RegistryClient& client, RegistrySession& session) : client_(client), session_(session) {}
  /// As the registry has it from now on.
  Task<Result<LayerBlob>> send(BlobUpload upload, StatusCallback on_status = {});
  /// `reference`: a tag, or the manifest's own digest.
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
