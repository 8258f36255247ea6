// Serves POST /build?version=2, a BuildKit build that returns its progress and result as JSON lines. SDKs use
// this endpoint, and so does the docker CLI before version 23. The class pairs each build with the separate
// request that may upload its context.
//
// A solve is BuildKit's term for one build request and its state.
#pragma once
#include "api/api.h"
#include "builder/buildkit/server.h"

namespace panal {

class BuildKitBuilds {
 public:
  explicit BuildKitBuilds(ApiDeps& deps) : deps_(deps) {}

  // Runs one build. `request` holds the parameters that both builders share.
  Task<Result<>> build(Call& call, BuildRequest request);
  // Handles POST /build/cancel. An unknown ID is not an error, because the build may have just finished.
  void cancel(const Call& call, const std::string& id);

 private:
  // The state shared by the requests with the same `buildid`: the build and its context upload.
  struct Job {
    BuildKitServer::SolvePtr solve;
    Source upload;
    bool upload_taken = false, upload_done = false;
    Event changed;
  };
  // A job lives as long as a request holds it. An empty ID yields a job that no other request can find.
  std::shared_ptr<Job> find_or_create_job(const Call& call, const std::string& id);
  // Offers the request's body as the context of build `id`, and responds once the build has read it.
  Task<Result<>> offer_upload(Call& call, std::string id);
  // Waits briefly for offer_upload(), and returns the body of that request. It can be taken only once.
  Task<Result<Source>> wait_for_upload(Job& job);
  // Runs the opened solve, and streams its progress and then its result or error to the client.
  Task<Result<>> respond(Call& call, BuildKitServer::SolvePtr solve, bool quiet);

  ApiDeps& deps_;
  std::map<std::pair<std::string, std::string>, std::weak_ptr<Job>> jobs_;  // by user and ID
};

}  // namespace panal
