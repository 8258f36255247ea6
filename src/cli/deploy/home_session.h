// Has a project's home prepare a release. It sends the files, the credentials and the answers that the node
// asks for.
#pragma once
#include "cli/compose/operations/context.h"
#include "cli/deploy/upload.h"

namespace panal::deploy {

// Fails unless the user agrees.
using Ask = std::function<Result<>(const std::vector<std::string>& statements)>;
// Asks at a terminal.
Result<> ask_to_continue(const std::vector<std::string>& statements);

// Has the client on a node run a `job`, prints its output, and returns its result. An empty `node_id` selects
// the daemon that the client is connected to.
Result<Json> call_home(const compose::Context& ctx, const std::string& node_id, const std::string& job,
                       const std::string& request);

class HomeSession {
 public:
  // `node_id` is as for call_home(). `checkout` may be null.
  HomeSession(const compose::Context& ctx, compose::ProjectLocation location, const std::string& node_id,
              home::PrepareRequest request, Ask ask, const Checkout* checkout);

  // The members that come from the swarm may change between two preparations.
  home::PrepareRequest& request() { return request_; }
  const home::PrepareRequest& request() const { return request_; }
  Result<home::Preparation> prepare();

 private:
  const compose::Context& ctx_;
  const Ask ask_;
  const Checkout* checkout_;
  const compose::ProjectLocation location_;
  const std::string node_id_;
  home::PrepareRequest request_;
  std::optional<LocalCopy> copy_;
};

}  // namespace panal::deploy
