// Implements `panal migrate back`, and the rollback of a migration that has failed.
#include <ranges>

#include "base/text.h"
#include "base/text_encoding.h"
#include "base/time.h"
#include "cli/migrate/commands.h"
#include "cli/migrate/connections.h"
#include "migration/expectations.h"
#include "migration/obstacles.h"

namespace panal::cli::migrate {

static constexpr size_t kMaxKeyFileBytes = 4096;

static std::string list_faults(const NodeLink& link, const Result<Json>& faults) {
  if (!faults) return "\n  " + faults.error().message;
  std::string text;
  for (const std::string& fault : strings_at(*faults, {}))
    text += "\n  " + (link.name.empty() ? "" : link.name + ": ") + fault;
  return text;
}

// A node that has lost its connection goes on to Docker by itself, so the others must do so, too.
static bool can_all_return_to_panal(const Links& links) {
  const auto answers = call_all(links, Step::kCanReturnToPanal);
  return answers && std::ranges::count(*answers, Json(true)) == std::ssize(links);
}

// Returns the list of what does not work. The first manager decides last, because the others follow it to
// Docker if this is interrupted.
static Result<std::string> return_all_to_panal(const Links& links, Duration timeout) {
  TRYV(call_all(std::span(links).subspan(1), Step::kDecideReturnToPanal));
  TRYV(links[0]->call(Step::kDecideReturnToPanal));
  TRY(const auto results, call_all(links, Step::kReturnToPanal, [timeout](const NodeLink&) {
        return JsonObject{{"Timeout", std::max(timeout, migration::kDefaultVerifyTimeout).count()}};
      }));
  TRYV(call_all(links, Step::kCommit));
  std::string faults;
  for (size_t i = 0; i < links.size(); ++i) faults += list_faults(*links[i], results[i]);
  return faults;
}

static Result<> undo_rollback(const Links& links, const std::string& cause, Duration timeout) {
  say("Returning to Panal");
  const auto faults = return_all_to_panal(links, timeout);
  std::string outcome = "Panal serves again, with the current data.";
  if (!faults)
    outcome = "The return to Panal is not complete: " + faults.error().message +
              "\nEach node keeps trying by itself. Fix the cause, and run 'panal migrate' to see the result.";
  else if (!faults->empty())
    outcome = "Panal has the current data again, but:" + *faults;
  return fail(Code::kUnavailable, "The rollback has failed: " + cause + "\n" + outcome);
}

static Result<> verify_rollback(const Links& links, Duration timeout) {
  const auto deadline = std::chrono::steady_clock::now() + timeout;
  std::string faults;
  for (const auto& link : links) {
    const Duration remaining = deadline - std::chrono::steady_clock::now();
    faults += list_faults(*link, link->call(Step::kVerifyRollback, {{"Timeout", remaining.count()}}));
  }
  if (faults.empty()) return {};
  return fail(Code::kUnavailable, "Docker has taken over, but:" + faults +
                                      "\nRepair that in Docker, or run 'panal migrate' again.");
}

Result<> roll_back(const Links& links, Duration timeout) {
  // A node that fails a step repeats it by itself once its connection is closed, so the others go on.
  std::vector<std::string> errors;
  const auto attempt = [&errors](const auto& result) {
    if (!result && std::ranges::count(errors, result.error().message) == 0)
      errors.push_back(result.error().message);
  };
  const auto others = std::span(links).subspan(1);
  attempt(call_all(others, Step::kFollow));
  const auto key = links[0]->call(Step::kDecideRollback);
  // The other nodes must not leave Panal unless the first manager does.
  if (key) {
    attempt(call_all(links, Step::kLeavePanal));
    const auto must_undo = [&] { return !errors.empty() && can_all_return_to_panal(links); };
    if (must_undo()) return undo_rollback(links, join(errors, "\n"), timeout);
    attempt(call_all(links, Step::kStartDocker, [&](const NodeLink& link) {
      return JsonObject{{"UnlockKey", link.is_manager ? str(*key) : ""}, {"Timeout", timeout.count()}};
    }));
    if (must_undo()) return undo_rollback(links, join(errors, "\n"), timeout);
    attempt(links[0]->call(Step::kResumeSwarm));
    for (const auto& link : std::views::reverse(links)) {
      const auto notes = link->call(Step::kCompleteRollback);
      attempt(notes);
      for (const std::string& note : strings_at(notes.value_or(nullptr), {}))
        say((link->name.empty() ? "" : link->name + ": ") + note);
    }
  }
  attempt(key);
  if (errors.empty()) return verify_rollback(links, timeout);
  return fail(Code::kUnavailable,
              "The rollback is not complete:\n" + join(errors, "\n") +
                  "\nEach node keeps trying by itself. Fix the cause, and run 'panal migrate back' to "
                  "see the result.");
}

static Result<Json> data_locations_of(const NodeLink& link, const Json& result) {
  // The result is null if the node has no journal.
  if (result.is_null() || find_at(result, {"DataLocations"})) return object_at(result, {"DataLocations"});
  return fail(Code::kUnsupported, link.name + " runs a release of Panal before 0.22.0: upgrade it");
}

// Fails if the rollback cannot work, or would revert changes without --force. Returns whether Docker is known
// to get the current data.
static Result<bool> check_rollback(const Session& session, const Json& status, const Links& links,
                                   std::vector<std::string> risks) {
  std::vector<std::string> obstacles;
  if (const int64_t deadline = int_at(status, {"RollbackDeadline"});
      deadline != 0 && ::time(nullptr) > deadline)
    risks.push_back("a certificate of Docker's swarm expired on " +
                    rfc3339(WallTime(deadline * 1s)).substr(0, 10) + ", so its node must join again");
  std::string key;
  if (session.args.has("unlock-key-file")) {
    TRY(const std::string bytes, read_file(session.args.get("unlock-key-file"), kMaxKeyFileBytes));
    TRY(const std::string text, decode_text_file(bytes));
    key = trim(text);
  }
  TRY(const auto results, call_all(links, Step::kListChanges, [&](const NodeLink& link) {
        return JsonObject{{"UnlockKey", &link == links[0].get() ? key : ""}};
      }));
  JsonArray locations;
  for (size_t i = 0; i < links.size(); ++i) {
    const std::string prefix = links[i]->name.empty() ? "" : links[i]->name + ": ";
    for (const std::string& change : strings_at(results[i], {"Changes"})) risks.push_back(prefix + change);
    for (const std::string& obstacle : strings_at(results[i], {"Obstacles"}))
      obstacles.push_back(prefix + obstacle);
    if (links[i]->is_finished)
      obstacles.push_back(
          prefix + "it has deleted Docker's data, so the swarm has no way back: run 'panal migrate finish'");
    TRY(Json location, data_locations_of(*links[i], results[i]));
    locations.push_back(std::move(location));
  }
  const int64_t managers = int_at(status, {"ManagerCount"}),
                reached = std::ranges::count(links, true, &NodeLink::is_manager);
  if (managers > 0 && 2 * reached <= managers)
    obstacles.push_back("Docker needs a majority of its " + std::to_string(managers) +
                        " managers, but SSH reaches only " + std::to_string(reached) +
                        ": start the others, or give their addresses with --node");
  std::vector<std::string> data_risks;
  migration::check_data_locations(locations, data_risks, obstacles);
  if (const std::string first = string_at(status, {"FirstManager"});
      !first.empty() && !bool_at(results[0], {"HasFirstManagerReturned"}))
    return fail(Code::kConflict, "the whole swarm must return together: run this command on " + first);
  if (session.args.get_bool("use-old-copies"))
    data_risks.emplace_back(
        "on a node whose data root is lost, the volumes get their data from before the migration, or are "
        "empty");
  if (!obstacles.empty())
    return fail(Code::kConflict, "Nothing was changed, because:\n  " + join(obstacles, "\n  "));
  std::ranges::copy(data_risks, std::back_inserter(risks));
  if (risks.empty()) return true;
  say("Since the migration:\n  " + join(risks, "\n  "));
  if (session.args.get_bool("force")) return data_risks.empty();
  return fail(
      Code::kConflict,
      "Nothing was changed. Docker would get the current data of all volumes, but everything else as it was "
      "before the migration. Use --force to accept that.");
}

Result<int> migrate_back(Session& session) {
  TRY(const Duration timeout, read_timeout_flag(session.args));
  Links links(1);
  TRY(links[0], connect_locally(session));
  const JsonObject lock_arguments{{"UseOldCopies", session.args.get_bool("use-old-copies")}};
  TRY(const Json status, links[0]->call(Step::kLock, lock_arguments));
  const MigrationState state = state_of(status);
  if (state == MigrationState::kFinished)
    return fail(Code::kConflict,
                "there is no way back, because 'panal migrate finish' has deleted Docker's data");
  if (state != MigrationState::kMigrated) {
    say("This machine has no migration to roll back.");
    return 0;
  }
  TRY(auto unreachable, connect_to_migrated_nodes(session, status, links, lock_arguments));
  for (std::string& error : unreachable)
    error += "; it keeps running Panal until you run 'panal migrate back' there";
  TRY(const bool has_current_data, check_rollback(session, status, links, std::move(unreachable)));
  TRYV(roll_back(links, timeout));
  say(std::string("\nDocker serves again") + (has_current_data ? ", with the current data" : "") +
      ". Panal is stopped and disabled, and keeps its images.");
  return 0;
}

}  // namespace panal::cli::migrate
