#include "client/stacks.h"

#include "base/text.h"

namespace panal::client {

static Result<Json> require_history(Result<Json> response) {
  if (response || !response.error().is(kUnknownRoute)) return response;
  return fail(Code::kUnsupported,
              "the daemon keeps no history of stacks: that requires Panal 0.11.0 or later");
}

StackApi::StackApi(const Client& client, const std::string& stack)
    : client_(client), path_("/panal/stacks/" + url_encode(stack)) {}

Result<StackHistoryInfo> StackApi::history() const {
  TRY(const Json json, require_history(client_.get(path_ + "/revisions")));
  StackHistoryInfo out;
  out.previous = int_at(json, {"Previous"});
  for (const Json& revision : array_at(json, {"Revisions"}))
    out.revisions.push_back({.number = static_cast<uint64_t>(int_at(revision, {"Number"})),
                             .restored = static_cast<uint64_t>(int_at(revision, {"Restored"})),
                             .service_count = static_cast<uint64_t>(int_at(revision, {"Services"})),
                             .time = parse_rfc3339(string_at(revision, {"Time"})).value_or(WallTime{}),
                             .cause = string_at(revision, {"Cause"}),
                             .user = string_at(revision, {"User"}),
                             .has_failed = bool_at(revision, {"Failed"}),
                             .changed = strings_at(revision, {"Changed"})});
  if (AtomicState state{}; from_name(string_at(json, {"Atomic", "State"}), state))
    out.atomic = {.id = string_at(json, {"Atomic", "ID"}),
                  .state = state,
                  .base_revision = static_cast<uint64_t>(int_at(json, {"Atomic", "Base"})),
                  .message = string_at(json, {"Atomic", "Message"}),
                  .pruned = strings_at(json, {"Atomic", "Prune"})};
  return out;
}

Result<JsonArray> StackApi::specs(const std::string& revision) const {
  TRY(const Json json, require_history(client_.get(path_ + "/revisions/" + url_encode(revision))));
  return array_at(json, {"Specs"});
}

Result<JsonArray> StackApi::preview(const JsonArray& steps) const {
  TRY(const Json json, client_.post(path_ + "/preview", steps));
  if (array_at(json, {}).size() != steps.size())
    return fail(Code::kInternal, "the daemon's preview does not match the deployment");
  return array_at(json, {});
}

Result<StackApi::Rollback> StackApi::roll_back(const std::string& revision, Mode mode) const {
  const std::string query = "?revision=" + url_encode(revision) + (mode == Mode::kDryRun ? "&dry-run=1" : "");
  TRY(const Json json, require_history(client_.post(path_ + "/rollback" + query)));
  return Rollback{static_cast<uint64_t>(int_at(json, {"Revision"})), array_at(json, {"Services"})};
}

Result<bool> StackApi::begin_atomic(const std::string& id, const std::vector<std::string>& pruned) const {
  const JsonObject request{{"State", name_of(AtomicState::kSending)}, {"Prune", to_json(pruned)}};
  TRYV(require_history(client_.post(path_ + "/deployments/" + id, request)));
  if (pruned.empty()) return true;
  TRY(const StackHistoryInfo stored, history());
  return stored.atomic && !stored.atomic->pruned.empty();
}

Result<> StackApi::set_atomic_state(const std::string& id, AtomicState state,
                                    const std::string& message) const {
  TRYV(require_history(client_.post(path_ + "/deployments/" + id,
                                    JsonObject{{"State", name_of(state)}, {"Message", message}})));
  return {};
}

}  // namespace panal::client
