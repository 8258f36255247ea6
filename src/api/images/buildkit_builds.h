// POST /build?version=2: a BuildKit build whose progress and result are JSON lines in the response. SDKs use
// it, and so does the docker CLI before version 23.
#pragma once
#include "api/api.h"
#include "build/buildkit/server.h"

namespace panal {

class BuildKitBuilds {
 public:
  explicit BuildKitBuilds(ApiDeps& parts) : deps_(parts) {}

  /// `request` has the parameters that both builders share.
  Task<Result<>> build(Call& call, BuildRequest request);
  /// POST /build/cancel. An unknown ID is no error, because the build may just have ended.
  void cancel(const std::string& id);

 private:
  /// The requests that have the same `buildid`: a build, and the one that uploads its context.
  struct Job {
    BuildKitServer::SolvePtr solve;
    Source upload;
    bool upload_taken = false, upload_done = false;
    Event changed;
  };
  std::shared_ptr<Job> find_or_create_job(const std::string& id);
  Task<Result<>> offer_upload(Call& call, std::string id);
  Task<Result<Source>> wait_for_upload(Job& job);
  Task<Result<>> respond(Call& call, BuildKitServer::SolvePtr solve, bool quiet);

  ApiDeps& deps_;
  std::map<std::string, std::weak_ptr<Job>> jobs_;
};

}  // namespace panal
