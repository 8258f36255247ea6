#include "client/stacks.h"

#include "base/text.h"

namespace panal::client {

static DeploymentInfo decode_deployment(const Json& json) {
  DeploymentInfo out;
  out.id = string_at(json, {"ID"});
  from_name(string_at(json, {"Mode"}), out.mode);
  if (!from_name(string_at(json, {"State"}), out.state)) out.state = DeploymentState::kSuperseded;
  out.user = string_at(json, {"User"});
  out.started = parse_rfc3339(string_at(json, {"Started"})).value_or(WallTime{});
  out.base_revision = int_at(json, {"Base"});
  out.applied_steps = int_at(json, {"Applied"});
  out.plan.pruned = strings_at(json, {"Prune"});
  if (bool_at(json, {"HasHome"})) out.plan.home.emplace();
  out.failure = {string_at(json, {"Message"}), string_at(json, {"FailedService"}),
                 string_at(json, {"FailedTask"}), string_at(json, {"Output"})};
  out.warnings = strings_at(json, {"Warnings"});
  out.has_displaced = bool_at(json, {"HasDisplaced"});
  out.has_returned_data = bool_at(json, {"HasReturnedData"});
  out.running_job = string_at(json, {"RunningJob"});
  out.progress = string_map_at(json, {"Progress"});
  from_name(string_at(json, {"Result"}), out.result);
  out.undo_error = string_at(json, {"UndoError"});
  out.pending = strings_at(json, {"Pending"});
  out.version = string_at(json, {"Version"});
  return out;
}

static QueuePlace decode_queue_place(const Json& json) {
  return {.id = string_at(json, {"ID"}),
          .ahead = static_cast<uint64_t>(int_at(json, {"Ahead"})),
          .predecessor = string_at(json, {"After"}),
          .first_user = string_at(json, {"FirstUser"}),
          .first_since = parse_rfc3339(string_at(json, {"FirstSince"})).value_or(WallTime{}),
          .may_cancel = bool_at(json, {"MayCancel"})};
}

StackApi::StackApi(const Client& client, const std::string& stack)
    : client_(client), path_("/panal/stacks/" + url_encode(stack)) {}

Result<StackHistoryInfo> StackApi::history() const {
  TRY(const Json json, client_.get(path_ + "/revisions"));
  StackHistoryInfo out;
  out.previous = int_at(json, {"Previous"});
  for (const Json& revision : array_at(json, {"Revisions"}))
    out.revisions.push_back({.number = static_cast<uint64_t>(int_at(revision, {"Number"})),
                             .restored = static_cast<uint64_t>(int_at(revision, {"Restored"})),
                             .service_count = static_cast<uint64_t>(int_at(revision, {"Services"})),
                             .time = parse_rfc3339(string_at(revision, {"Time"})).value_or(WallTime{}),
                             .cause = string_at(revision, {"Cause"}),
                             .user = string_at(revision, {"User"}),
                             .deployment = string_at(revision, {"Deployment"}),
                             .has_failed = bool_at(revision, {"Failed"}),
                             .changed = strings_at(revision, {"Changed"})});
  if (const Json* atomic = find_at(json, {"Atomic"})) out.atomic = decode_deployment(*atomic);
  return out;
}

Result<JsonArray> StackApi::specs(const std::string& revision) const {
  TRY(const Json json, client_.get(path_ + "/revisions/" + url_encode(revision)));
  return array_at(json, {"Specs"});
}

Result<std::map<std::string, std::vector<StepDependency>>> StackApi::dependencies(
    const std::string& revision) const {
  TRY(const Json json, client_.get(path_ + "/revisions/" + url_encode(revision)));
  std::map<std::string, std::vector<StepDependency>> out;
  for (const auto& [service, list] : object_at(json, {"DependsOn"}))
    for (const Json& entry : array_at(list, {}))
      out[service].push_back({.service = string_at(entry, {"Service"}),
                              .must_complete = bool_at(entry, {"Completed"}),
                              .is_optional = bool_at(entry, {"Optional"}),
                              .is_order_only = bool_at(entry, {"Started"})});
  return out;
}

Result<Json> StackApi::differences(const std::string& from, const std::string& to) const {
  TRY(const Json json, client_.get(path_ + "/revisions/" + url_encode(to) + "?compare=" + url_encode(from)));
  return object_at(json, {"Differences"});
}

Result<JsonArray> StackApi::preview(const JsonArray& steps) const {
  TRY(const Json json, client_.post(path_ + "/preview", steps));
  if (array_at(json, {}).size() != steps.size())
    return fail(Code::kInternal, "the daemon's preview does not match the deployment");
  return array_at(json, {});
}

Result<StackApi::Rollback> StackApi::roll_back(const RollbackRequest& request, Mode mode) const {
  std::string query =
      "?revision=" + url_encode(request.revision) + (mode == Mode::kDryRun ? "&dry-run=1" : "&follow=1");
  if (!request.ticket.empty()) query += "&ticket=" + url_encode(request.ticket);
  if (request.is_awaited) query += "&wait=1";
  if (request.timeout.count() > 0) query += "&timeout=" + std::to_string(request.timeout.count());
  TRY(const Json json, client_.post(path_ + "/rollback" + query));
  return Rollback{.revision = static_cast<uint64_t>(int_at(json, {"Revision"})),
                  .services = array_at(json, {"Services"}),
                  .content = strings_at(json, {"Content"}),
                  .warnings = strings_at(json, {"Warnings"}),
                  .id = string_at(json, {"ID"}),
                  .at_home = array_at(json, {"AtHome"})};
}

Result<std::optional<QueuePlace>> StackApi::join_queue() const {
  const auto json = client_.post(path_ + "/queue");
  if (json) return decode_queue_place(*json);
  if (!is_refusal(json.error())) return fail(json.error());
  // A swarm that lists its deployments has a queue, and has refused this user or this name.
  TRY(const auto list, deployments());
  if (list) return fail(json.error());
  return std::nullopt;
}

Result<QueuePlace> StackApi::find_place(const std::string& id) const {
  TRY(const Json json, client_.get(path_ + "/queue/" + url_encode(id)));
  return decode_queue_place(json);
}

Result<> StackApi::leave_queue(const std::string& id) const {
  return client_.remove(path_ + "/queue/" + url_encode(id));
}

Result<DeploymentInfo> StackApi::deployment(const std::string& id, const std::string& after) const {
  const std::string query = after.empty() ? "" : "?after=" + url_encode(after);
  TRY(const Json json, client_.get(path_ + "/deployments/" + url_encode(id) + query));
  return decode_deployment(json);
}

Result<std::optional<std::vector<DeploymentInfo>>> StackApi::deployments() const {
  const auto json = client_.get(path_ + "/deployments");
  if (!json && is_refusal(json.error())) return std::nullopt;
  if (!json) return fail(json.error());
  std::vector<DeploymentInfo> list;
  for (const Json& entry : array_at(*json, {})) list.push_back(decode_deployment(entry));
  return list;
}

Result<StackApi::Accepted> StackApi::deploy(const JsonObject& request, Mode mode) const {
  TRY(const Json json,
      client_.post(path_ + "/deploy" + (mode == Mode::kDryRun ? "?dry-run=1" : ""), request));
  if (array_at(json, {"Results"}).size() != request.at("Steps").as_array().size())
    return fail(Code::kInternal, "the daemon's response does not match the deployment");
  return Accepted{string_at(json, {"ID"}), array_at(json, {"Results"})};
}

Result<std::string> StackApi::cancel(const std::string& id, bool force) const {
  TRY(const Json json, client_.post(path_ + "/cancel?id=" + id + (force ? "&force=1" : "")));
  return string_at(json, {"ID"});
}

Result<> StackApi::acknowledge(const std::string& id, Acknowledgment acknowledgment) const {
  const bool is_received = acknowledgment == Acknowledgment::kReceived;
  TRYV(client_.post(path_ + "/dismiss?id=" + url_encode(id) + (is_received ? "&received=1" : "")));
  return {};
}

Result<> StackApi::begin_atomic(const std::string& id, const std::vector<std::string>& pruned) const {
  const JsonObject request{{"State", name_of(DeploymentState::kSending)}, {"Prune", to_json(pruned)}};
  TRYV(client_.post(path_ + "/deployments/" + id, request));
  return {};
}

Result<> StackApi::set_atomic_state(const std::string& id, DeploymentState state,
                                    const std::string& message) const {
  TRYV(client_.post(path_ + "/deployments/" + id,
                    JsonObject{{"State", name_of(state)}, {"Message", message}}));
  return {};
}

}  // namespace panal::client
