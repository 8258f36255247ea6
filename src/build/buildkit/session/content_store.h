// A folder of blobs at a BuildKit client, by their digests: what `--cache-to type=local` writes and
// `--cache-from type=local` reads. The calls are those of containerd's content service.
#pragma once
#include "build/buildkit/session/session.h"
#include "io/stream.h"

namespace panal {

class ClientContentStore {
 public:
  /// `id`: by which the client knows the folder.
  ClientContentStore(std::shared_ptr<BuildKitSession> session, std::string id)
      : session_(std::move(session)), id_(std::move(id)) {}
  /// Nothing is sent of what is there.
  Task<Result<>> write_blob(std::string digest, int64_t size_bytes, Source data);
  /// Its digest is the reader's matter.
  Source read_blob(std::string digest) const;
  Task<Result<std::string>> read_text(std::string digest) const;

 private:
  Result<std::unique_ptr<RpcStream>> open_stream(const char* method) const;
  std::shared_ptr<BuildKitSession> session_;
  std::string id_;
};

}  // namespace panal
