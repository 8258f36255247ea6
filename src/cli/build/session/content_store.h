// A build's cache in a folder of this machine, as an OCI layout: --cache-to and --cache-from with type=local.
// The calls are those of containerd's content service.
#pragma once
#include <string>

#include "base/result.h"
#include "sys/rpc/grpc_wire.h"

namespace panal::cli {

class BlobFolder {
 public:
  explicit BlobFolder(std::string folder) : folder_(std::move(folder)) {}

  Task<Result<>> find(RpcStream& stream) const;
  Task<Result<>> read(RpcStream& stream) const;
  Task<Result<>> write(RpcStream& stream) const;

  /// The digest of what has this tag; kNotFound: nothing has.
  Result<std::string> tagged(const std::string& tag) const;
  /// `descriptor`: JSON.
  Result<> tag(const std::string& descriptor, const std::string& tag) const;

 private:
  Result<std::string> path_of(const std::string& digest) const;

  std::string folder_;
};

}  // namespace panal::cli
