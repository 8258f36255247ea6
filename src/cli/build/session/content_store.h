// A build's cache in a folder of this machine, as an OCI layout: --cache-to and --cache-from with type=local.
// The calls are those of containerd's content service.
#pragma once
#include <string>

#include "base/result.h"
#include "sys/rpc/grpc_wire.h"

namespace panal::cli {

class ContentStore {
 public:
  explicit ContentStore(std::string dir) : dir_(std::move(dir)) {}

  Task<Result<>> serve_info(RpcStream& stream) const;
  Task<Result<>> serve_read(RpcStream& stream) const;
  Task<Result<>> serve_write(RpcStream& stream) const;

  /// The digest of what has this tag; kNotFound: nothing has.
  Result<std::string> resolve_tag(const std::string& tag) const;
  /// `descriptor`: JSON.
  Result<> tag(const std::string& descriptor, const std::string& tag) const;

 private:
  Result<std::string> blob_path(const std::string& digest) const;

  std::string dir_;
};

}  // namespace panal::cli
