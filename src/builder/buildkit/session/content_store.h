// Reads and writes blobs in a directory of a BuildKit client, through containerd's content service.
// `--cache-to type=local`, `--cache-from type=local` and OCI layouts use it.
#pragma once
#include "builder/buildkit/session/session.h"
#include "io/stream.h"

namespace panal {

class ClientContentStore {
 public:
  // `id` is the client's name for the store.
  ClientContentStore(std::shared_ptr<BuildKitSession> session, std::string id)
      : session_(std::move(session)), id_(std::move(id)) {}
  // Sends nothing if the store already has the blob.
  Task<Result<>> write_blob(std::string digest, int64_t size_bytes, Source data);
  // Returns a source that streams the blob. The caller must verify the digest.
  Source read_blob(std::string digest) const;
  // Reads a small blob, such as a manifest, into memory. It does not verify the digest either.
  Task<Result<std::string>> read_text(std::string digest) const;

 private:
  Result<std::unique_ptr<RpcStream>> open_stream(const char* method) const;
  std::shared_ptr<BuildKitSession> session_;
  std::string id_;
};

}  // namespace panal
