// Downloads the files that buildx reads through the builder before it starts a build: the Dockerfile of `-f
// URL`, and the policy file of a remote context. buildx describes these sources in LLB, and they are the only
// LLB definitions that the builder evaluates.
#pragma once
#include "builder/build.h"
#include "buildkit.pb.h"
#include "io/async_mutex.h"

namespace panal {

class RemoteSources {
 public:
  RemoteSources(Loop& loop, Builder& builder, LayerStore& layers)
      : loop_(loop), builder_(builder), layers_(layers) {}

  // Downloads the source and returns the reference by which its files are read.
  Task<Result<std::string>> fetch(buildkit::Definition definition, BuildClient& client);
  Result<std::string> read(const std::string& ref, const std::string& path) const;
  void cancel();
  // Waits for a download in progress and removes the files.
  Task<void> close();

 private:
  Loop& loop_;
  Builder& builder_;
  LayerStore& layers_;
  std::vector<std::unique_ptr<Build>> downloads_;
  std::map<std::string, std::string> roots_;  // by reference
  AsyncMutex fetch_mutex_;
  bool cancelled_ = false;
};

// Returns the error for any other definition.
Error unsupported_definition();

}  // namespace panal
