// Implements `panal migrate finish`.
#include "base/text.h"
#include "cli/migrate/commands.h"
#include "cli/migrate/connections.h"

namespace panal::cli::migrate {

static std::string list_item(const NodeLink& link, const std::string& text) {
  return "\n  " + (link.name.empty() ? "" : link.name + ": ") + text;
}

static Result<> confirm_deletion(const Session& session, const Links& links) {
  TRY(const auto results,
      call_all(links, Step::kListLeftBehind, [](const NodeLink&) { return JsonObject{{"AsObject", true}}; }));
  std::string left_behind;
  for (size_t i = 0; i < links.size(); ++i) {
    if (results[i].is_array())
      return fail(Code::kConflict,
                  "Nothing was changed, because the release on " + links[i]->name +
                      " may delete files that are not Docker's. First run 'panal swarm upgrade'.");
    for (const std::string& object : strings_at(results[i], {"Objects"}))
      left_behind += list_item(*links[i], object);
  }
  if (session.args.get_bool("force")) return {};
  if (!left_behind.empty())
    return fail(Code::kConflict,
                "Nothing was changed, because only Docker has these objects. Use --force to delete them:" +
                    left_behind);
  if (::isatty(0) && !confirm("Delete Docker's data? You can then no longer return to Docker."))
    return fail(Code::kCancelled, "Nothing was changed.");
  return {};
}

static std::string advise_on_packages(const Links& links) {
  std::string risks, effects;
  std::vector<std::string> names;
  for (const auto& link : links) {
    const auto listed = link->call(Step::kListPurgeRisks);
    if (!listed) risks += "\n  Files that could not be checked: " + listed.error().message;
    for (const std::string& risk : strings_at(listed.value_or(nullptr), {})) risks += list_item(*link, risk);
    const auto units = link->call(Step::kListRemovalEffects);
    if (!units) effects += "\n  Units that could not be checked: " + units.error().message;
    for (const std::string& effect : strings_at(units.value_or(nullptr), {}))
      effects += list_item(*link, effect);
    names.push_back(link->name.empty() ? "this machine" : link->name);
  }
  if (!risks.empty())
    return "WARNING: Do not purge Docker's packages or delete /var/lib/docker. That would delete:" + risks +
           "\nTo check again, run 'panal migrate finish' on that machine.";
  const std::string command_advice =
      "If the removal takes the docker command, 'sudo panal install --replace-docker' provides it again.";
  if (!effects.empty())
    return "WARNING: Removing Docker's packages deletes no data, but interrupts the units that depend on "
           "Docker's:" +
           effects + "\n" + command_advice;
  return "You can now remove Docker's packages from " + join(names, ", ") + ". " + command_advice;
}

Result<int> finish(Session& session) {
  Links links(1);
  TRY(links[0], connect_locally(session));
  TRY(const Json status, links[0]->call(Step::kLock));
  const MigrationState state = state_of(status);
  if (state == MigrationState::kDocker)
    return fail(Code::kConflict, "this machine is not migrated: run 'panal migrate' first");
  if (state == MigrationState::kMigrated) {
    const std::string first = string_at(status, {"FirstManager"});
    if (!first.empty() && !session.args.get_bool("force"))
      return fail(Code::kConflict, "run this command on " + first +
                                       " for the whole swarm, or use --force for this node alone. Either "
                                       "ends the way back for all nodes");
    TRY(const auto unreachable, connect_to_migrated_nodes(session, status, links));
    if (!unreachable.empty() && !session.args.get_bool("force"))
      return fail(
          Code::kUnavailable,
          join(unreachable, "\n") + "\nNothing was changed. Use --force to finish without these nodes.");
    for (const std::string& error : unreachable) print_error("WARNING: " + error);
    TRYV(confirm_deletion(session, links));
    // Once any node has lost Docker's data, the first manager must refuse a rollback.
    TRYV(links[0]->call(Step::kFinish));
    TRYV(call_all(std::span(links).subspan(1), Step::kFinish));
  }
  say("The migration is finished.\n" + advise_on_packages(links));
  return 0;
}

}  // namespace panal::cli::migrate
