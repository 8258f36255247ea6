// Implements `panal migrate finish`.
#include "base/text.h"
#include "cli/migrate/commands.h"
#include "cli/migrate/connections.h"

namespace panal::cli::migrate {

static Result<> confirm_deletion(const Session& session, const Links& links) {
  TRY(const auto results, call_all(links, "list-left-behind"));
  std::string left_behind;
  for (size_t i = 0; i < links.size(); ++i)
    for (const std::string& object : strings_at(results[i], {}))
      left_behind += "\n  " + (links[i]->name.empty() ? "" : links[i]->name + ": ") + object;
  if (session.args.get_bool("force")) return {};
  if (!left_behind.empty())
    return fail(Code::kConflict,
                "Nothing was changed, because only Docker has these objects. Use --force to delete them:" +
                    left_behind);
  if (::isatty(0) && !confirm("Delete Docker's data? You can then no longer return to Docker."))
    return fail(Code::kCancelled, "Nothing was changed.");
  return {};
}

Result<int> finish(Session& session) {
  Links links(1);
  TRY(links[0], connect_locally(session));
  TRY(const Json status, links[0]->call("lock"));
  const std::string state = string_at(status, {"State"});
  if (state == "docker")
    return fail(Code::kConflict, "this machine is not migrated: run 'panal migrate' first");
  if (state == "migrated") {
    const std::string first = string_at(status, {"FirstManager"});
    if (!first.empty() && !session.args.get_bool("force"))
      return fail(Code::kConflict, "run this command on " + first +
                                       " for the whole swarm, or use --force for this node alone");
    TRY(const auto unreachable, connect_to_migrated_nodes(session, status, links));
    if (!unreachable.empty() && !session.args.get_bool("force"))
      return fail(
          Code::kUnavailable,
          join(unreachable, "\n") + "\nNothing was changed. Use --force to finish without these nodes.");
    for (const std::string& error : unreachable) print_error("WARNING: " + error);
    TRYV(confirm_deletion(session, links));
    // Once any node has lost Docker's data, the first manager must refuse a rollback.
    TRYV(links[0]->call("finish"));
    TRYV(call_all(std::span(links).subspan(1), "finish"));
  }
  say("The migration is finished. You can now remove Docker's packages. If that removes the docker command, "
      "'sudo panal "
      "install --replace-docker' provides it again.");
  return 0;
}

}  // namespace panal::cli::migrate
