// GET /events: replays past events from the requested time, then streams new ones that match the filters.
#include <algorithm>
#include <charconv>

#include "access/redaction.h"
#include "api/access/gate.h"
#include "api/api.h"
#include "base/json.h"
#include "base/text.h"
#include "node/cluster_events.h"
#include "node/swarm_node.h"

namespace panal {

struct EventStreamFormat {
  std::string_view media_type;
  std::string_view record_prefix;  // Each record also ends with a newline.
};
// In the order of preference. RFC 7464 starts each record with the ASCII record separator.
static constexpr EventStreamFormat kEventStreamFormats[] = {
    {"application/jsonl", ""}, {"application/x-ndjson", ""}, {"application/json-seq", "\x1e"}};

// Returns the q parameter of the media type in `accept`, 1 if it has none, and 0 if the type is not listed.
static double accept_weight(std::string_view accept, std::string_view media_type) {
  for (const std::string& entry : split(accept, ',')) {
    const std::vector<std::string> parts = split(entry, ';');
    if (parts.empty() || lower(trim(parts[0])) != media_type) continue;
    double weight = 1;
    for (const std::string& part : parts)
      if (const std::string_view parameter = trim(part); parameter.starts_with("q="))
        std::from_chars(parameter.data() + 2, parameter.data() + parameter.size(), weight);
    return weight;
  }
  return 0;
}

// Returns the type with the highest weight among those that `accept` names, or JSON Lines if it names none.
// Wildcards select nothing.
static EventStreamFormat choose_event_stream_format(std::string_view accept) {
  EventStreamFormat best = kEventStreamFormats[0];
  double best_weight = 0;
  for (const EventStreamFormat& format : kEventStreamFormats) {
    if (const double weight = accept_weight(accept, format.media_type); weight > best_weight) {
      best = format;
      best_weight = weight;
    }
  }
  return best;
}

// `minor` is the minor number of the client's API version, such as 52 for 1.52.
static Json event_json(const EngineEvent& event, int minor) {
  JsonObject attributes;
  for (const auto& [key, value] : event.attributes) attributes[key] = value;
  JsonObject out;
  // "status", "id" and "from" are the legacy forms of Action, Actor.ID and the image attribute.
  const bool has_legacy_fields = minor < 52;
  if (has_legacy_fields && (event.type == "container" || event.type == "image")) {
    out["status"] = event.action;
    out["id"] = event.id;
  }
  if (has_legacy_fields && event.type == "container") {
    auto it = event.attributes.find("image");
    if (it != event.attributes.end()) out["from"] = it->second;
  }
  out["Type"] = event.type;
  out["Action"] = event.action;
  out["Actor"] = JsonObject{{"ID", event.id}, {"Attributes", attributes}};
  out["scope"] = event.scope;
  out["time"] = event.time.time_since_epoch() / 1s;
  out["timeNano"] = event.time.time_since_epoch().count();
  return out;
}

static bool matches_filters(const Filters& filters, const EngineEvent& event) {
  const auto name = event.attributes.find("name");
  // A filter such as container=X matches events of that type whose object ID or name starts with X.
  const auto matches_object = [&](const std::string& kind) {
    return filters.matches_any(kind, [&](const std::string& value) {
      return event.type == kind && (event.id.starts_with(value) ||
                                    (name != event.attributes.end() && name->second.starts_with(value)));
    });
  };
  for (const char* kind :
       {"container", "volume", "network", "service", "node", "secret", "config", "daemon", "plugin"})
    if (!matches_object(kind)) return false;
  // The image filter matches a reference with or without its tag.
  const auto attribute = event.attributes.find(event.type == "image" ? "name" : "image");
  const std::string image = attribute == event.attributes.end() ? "" : attribute->second;
  const auto without_tag = [](const std::string& text) {
    const size_t colon = text.rfind(':');
    return colon == std::string::npos || text.find('/', colon) != std::string::npos ? text
                                                                                    : text.substr(0, colon);
  };
  const bool image_matches = filters.matches_any("image", [&](const std::string& value) {
    return value == event.id || value == image || (event.type == "image" && value == without_tag(event.id)) ||
           value == without_tag(image);
  });
  // These actions carry details, as in "health_status: healthy". If the filter names one of them, Docker
  // matches all of its values by prefix.
  const bool by_prefix = filters.has("event") && (filters.matches_exactly("event", "health_status") ||
                                                  filters.matches_exactly("event", "exec_create") ||
                                                  filters.matches_exactly("event", "exec_start"));
  return filters.matches_exactly("type", event.type) && filters.matches_exactly("scope", event.scope) &&
         image_matches && filters.matches_labels("label", event.attributes) &&
         filters.matches_any("event", [&](const std::string& value) {
           return event.action == value || (by_prefix && event.action.starts_with(value));
         });
}

static Task<Result<>> handle_events(ApiDeps& deps, Call& call) {
  // Docker ignores unknown filters on this route, and tools rely on that.
  CO_TRY(const Filters filters, Filters::parse(call.request(), {}));
  const int minor = api_minor_version(call.request());
  // API 1.46 added the "create" event of images, and API 1.52 lets the client choose the media type.
  const bool supports_image_create = minor >= 46;
  const EventStreamFormat format = minor < 52 ? EventStreamFormat{"application/json", ""}
                                              : choose_event_stream_format(call.request().header("accept"));
  const WallTime now = deps.loop.wall_now();
  std::optional<WallTime> since, until;
  for (auto [name, target] : {std::pair{"since", &since}, {"until", &until}}) {
    const std::string text = call.request().param(name);
    if (text.empty()) continue;
    CO_TRY(*target, parse_time_parameter(text, now));
  }
  if (since && until && *since > *until)
    co_return fail(Code::kInvalid, "`since` time (" + call.request().param("since") +
                                       ") cannot be after `until` time (" + call.request().param("until") +
                                       ")");
  // A manager that has just started is still applying its Raft log. Wait for it, so that old changes are not
  // streamed as new events. If the wait fails, the stream starts anyway.
  if (const ManagerPtr manager = deps.swarm.manager()) (void)co_await manager->catch_up();
  Events::Reader reader(deps.events,
                        since || until ? Events::StartAt::kOldestBuffered : Events::StartAt::kNow);
  // A disconnect wakes the wait below, so that the loop ends without another event.
  call.http.on_close([&deps] { deps.events.changed().notify(deps.loop); });
  CO_TRYV(co_await call.http.begin_chunked(200, std::string(format.media_type)));
  while (!call.http.is_closed()) {
    // A client that falls behind is disconnected, so that it never misses events silently.
    CO_TRY(const EngineEvent* next, reader.next());
    if (next) {
      const access::Rights rights = rights_of(deps, call.user);
      // Even in the user's own task, the command of an admin's exec may have a password. No filter may match
      // it.
      std::optional<EngineEvent> without_command;
      if (rights.is_limited() && next->action.starts_with("exec_")) {
        next = &without_command.emplace(*next);
        without_command->action = split(next->action, ':').front();
      }
      if ((since && next->time < *since) || (until && next->time > *until) ||
          !matches_filters(filters, *next) || !sees_event(rights, *next))
        continue;
      if (!supports_image_create && next->type == "image" && next->action == "create") continue;
      Json record = event_json(*next, minor);
      if (call.redacts) access::redact(record);
      CO_TRYV(co_await call.http.write(std::string(format.record_prefix) + dump(record) + "\n"));
      continue;
    }
    std::optional<Duration> remaining;
    if (until) {
      if (deps.loop.wall_now() >= *until) break;
      remaining = *until - deps.loop.wall_now();
    }
    (void)co_await deps.events.changed().wait(deps.loop, remaining);
  }
  co_return co_await call.http.end_chunked();
}

// Also publishes the swarm's changes as events.
void add_event_routes(Api& api) {
  api.deps().swarm.hooks().store_applied.subscribe_permanently(
      [&events = api.deps().events](const Store& store) {
        for (auto& event : cluster_events(store)) events.publish(std::move(event));
      });
  api.route("GET", "/events", Access::kRead, handle_events);
}

}  // namespace panal
