// Has a project's home prepare a release or a rollback. It sends the files and the credentials that the node
// asks for.
#pragma once
#include "cli/compose/operations/context.h"
#include "cli/deploy/local_copy.h"

namespace panal::deploy {

// Fails unless the user agrees.
using Ask = std::function<Result<>(const std::vector<project::Consequence>&)>;
// These two ask at a terminal.
Result<> ask_to_continue(const std::vector<std::string>& statements, const std::string& flag = "--yes");
Result<> ask_at_terminal(const std::vector<project::Consequence>& consequences);
// Returns the consequences that the preparation still asks about.
std::vector<project::Consequence> list_questions(const project::Preparation& preparation);

// Has the client on a node run a `job`, prints its output, and returns its result. An empty `node_id` selects
// the daemon that the client is connected to.
Result<Json> call_home(const compose::Context& ctx, const std::string& node_id, const std::string& job,
                       const std::string& request);

// Returns the plan at home for a rollback, or nullopt if the revision has none. The home lets the rollback
// pass once no question remains. It adds the releases to the request.
Result<std::optional<project::Preparation>> prepare_rollback(const compose::Context& ctx, uint64_t revision,
                                                             project::PrepareRequest request);

class HomeSession {
 public:
  // `node_id` is as for call_home(). `checkout` may be null.
  HomeSession(const compose::Context& ctx, compose::ProjectLocation location, std::string node_id,
              project::PrepareRequest request, const Checkout* checkout)
      : ctx_(ctx),
        checkout_(checkout),
        location_(std::move(location)),
        node_id_(std::move(node_id)),
        request_(std::move(request)) {}

  // The consent, and the members that come from the swarm, may change between two preparations.
  project::PrepareRequest& request() { return request_; }
  const project::PrepareRequest& request() const { return request_; }
  // Null if the source is the project's directory, or an edit.
  const LocalCopy* copy() const { return copy_ ? &*copy_ : nullptr; }
  // If the result needs credentials, it is only a preview, and the next one builds and pulls.
  Result<project::Preparation> prepare();

 private:
  Result<> upload(const std::vector<std::string>& paths) const;

  const compose::Context& ctx_;
  const Checkout* checkout_;
  const compose::ProjectLocation location_;
  const std::string node_id_;
  project::PrepareRequest request_;
  std::optional<LocalCopy> copy_;
};

}  // namespace panal::deploy
