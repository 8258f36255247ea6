// Serves a local OCI layout directory to the builder through containerd's content service. It backs local
// build caches, OCI layout outputs and oci-layout:// contexts. A blob appears under its digest only after it
// is complete and matches the digest that the builder has announced, if any.
#pragma once
#include <string>

#include "base/result.h"
#include "sys/rpc/grpc_wire.h"

namespace panal::cli {

class ContentStore {
 public:
  explicit ContentStore(std::string dir) : dir_(std::move(dir)) {}

  // These implement the Info, Read and Write methods of the content service, each for one blob.
  Task<Result<>> serve_info(RpcStream& stream) const;
  Task<Result<>> serve_read(RpcStream& stream) const;
  Task<Result<>> serve_write(RpcStream& stream) const;

  // Returns the digest of the manifest with this tag, or kNotFound.
  Result<std::string> resolve_tag(const std::string& tag) const;
  // Points the tag at `descriptor`, which is an OCI descriptor in JSON.
  Result<> tag(const std::string& descriptor, const std::string& tag) const;

 private:
  Result<std::string> blob_path(const std::string& digest) const;

  std::string dir_;
};

}  // namespace panal::cli
