#include "alerts/sender.h"

#include <algorithm>

#include "alerts/channels.h"
#include "alerts/redaction.h"
#include "alerts/titles.h"
#include "base/log.h"
#include "doctor/node_checks.h"
#include "model/cluster_state.h"

namespace panal {

static constexpr Duration kAlertInterval = 5s, kHeartbeatUrlInterval = 1min;
// On a full disk, each write blocks until its timeout.
static constexpr Duration kFailedSaveDelay = 1min;
static constexpr size_t kMaxProblemsInMessage = 10, kMaxQueuedMessages = 20, kMaxStoredTitles = 100;

// A returning leader may write the same text again, and objects outside a swarm have no version.
static std::string identify_state(const ObjectTable& objects) {
  const auto state = objects.find(AlertState::kObjectId);
  return state == objects.end() ? "" : std::to_string(state->second.meta.version) + " " + state->second.text;
}

Task<void> AlertSender::run(CancelToken& stop) {
  ObjectStore& objects = context_.objects;
  for (bool is_current = false; !stop.is_cancelled();) {
    const bool is_set_up = objects.is_leader() && objects.table().contains(AlertSettings::kObjectId);
    // A new leader must know what its predecessor has sent.
    is_current = is_set_up && (is_current || co_await objects.catch_up());
    if (is_current && !objects.is_rehearsal()) co_await step();
    (void)co_await sleep_unless_cancelled(context_.loop,
                                          std::min(kAlertInterval, Duration(settings_.delay_ns) / 8), stop);
  }
}

void AlertSender::load(AlertSettings settings) {
  const ObjectStore& objects = context_.objects;
  if (settings != settings_) {
    settings_ = std::move(settings);
    retries_.clear();
    next_heartbeat_ = {};
  }
  // This daemon's own writes may be committed late, and are then older than its memory.
  if (auto stored = objects.get<AlertState>();
      (!stored || stored->author != author_) && identify_state(objects.table()) != loaded_state_) {
    if (!stored) log::error("the stored state of the alerts cannot be read, so open alerts are sent again");
    state_ = std::move(stored).value_or(AlertState{});
    loaded_state_ = identify_state(objects.table());
    tracker_ = {};
  }
  state_.author = author_;
  // After a time without leading, the tracker's sightings are outdated.
  if (context_.loop.now() - last_step_ > std::max(Duration(settings_.delay_ns), kFailedSaveDelay))
    tracker_ = {};
  last_step_ = context_.loop.now();
  std::erase_if(state_.outboxes, [this](const auto& entry) {
    return std::ranges::count(settings_.channels, entry.first, &AlertChannel::id) == 0;
  });
  if (settings_.channels.empty()) state_.incidents.clear();
  if (settings_.heartbeat.empty()) state_.heartbeat_error.clear();
}

static std::set<std::string> find_roaming_nodes(const Store* store) {
  std::set<std::string> names;
  if (!store) return names;
  for (const auto& [id, node] : store->nodes)
    if (has_roaming_label(node)) names.insert(display_name(node));
  return names;
}

Task<void> AlertSender::step() {
  // Without the settings, the queued messages stay, and the missing heartbeat tells the user.
  auto settings = context_.objects.get<AlertSettings>();
  if (!settings) co_return;
  load(std::move(*settings));
  if (!settings_.channels.empty()) {
    DoctorReport report = co_await context_.list_problems();
    if (!context_.objects.is_leader()) co_return;
    const IncidentTracker::Input input{std::move(report.problems),
                                       find_roaming_nodes(context_.objects.store()), context_.loop.now(),
                                       Duration(settings_.delay_ns)};
    IncidentTracker::Changes changes = tracker_.step(input, state_.incidents);
    for (const Incident& incident : changes.resolved)
      enqueue({.status = AlertMessage::Status::kResolved}, incident);
    for (Incident& ended : changes.partly_resolved) resolve_partly(std::move(ended));
    for (std::vector<Problem>& problems : changes.opened) open_incident(std::move(problems));
  }
  co_await save();
  if (!context_.objects.is_leader()) co_return;

  Scope scope;
  for (const AlertChannel& channel : settings_.channels) scope.spawn(deliver(channel));
  scope.spawn(send_heartbeat());
  co_await scope.join();
  co_await save();
}

void AlertSender::open_incident(std::vector<Problem> problems) {
  const Store* store = context_.objects.store();
  const std::vector<std::string> confidential =
      store ? find_confidential_values(*store) : std::vector<std::string>();
  Incident incident{.id = context_.entropy.swarm_id(), .since = problems.front().since};
  AlertMessage message;
  for (const Problem& problem : problems) {
    incident.problems.push_back({.kind = problem.kind, .node = problem.node, .object = problem.object});
    if (incident.problems.size() > kMaxStoredTitles) continue;
    Problem redacted = redact_problem(problem, confidential);
    incident.problems.back().message = make_problem_title(redacted);
    if (message.problems.size() < kMaxProblemsInMessage) message.problems.push_back(std::move(redacted));
  }
  message.omitted_count = problems.size() - message.problems.size();
  incident.title = summarize_incident(incident);
  enqueue(message, incident);
  state_.incidents.push_back(std::move(incident));
}

// The message has an ID of its own, because a receiver closes the alert whose ID it gets.
void AlertSender::resolve_partly(Incident ended) {
  ended.id = context_.entropy.swarm_id();
  ended.title = summarize_incident(ended);
  AlertMessage message{.status = AlertMessage::Status::kResolved};
  for (const Problem& problem : ended.problems) {
    if (message.problems.size() == kMaxProblemsInMessage) break;
    message.problems.push_back(problem);
    message.problems.back().message = stored_title(problem);
    message.problems.back().since = ended.since;
  }
  message.omitted_count = ended.problems.size() - message.problems.size();
  enqueue(message, ended);
}

void AlertSender::enqueue(const AlertMessage& content, const Incident& incident) {
  AlertMessage message = content;
  message.id = incident.id;
  message.title = incident.title;
  message.sender = context_.hostname;
  message.since = incident.since;
  message.time = context_.loop.wall_now();
  log::info("sending an alert", {{"status", std::string(name_of(message.status))}, {"title", message.title}});
  if (context_.on_alert) context_.on_alert(message);
  for (const AlertChannel& channel : settings_.channels) {
    // A channel learns nothing from a message about its own failure.
    if (incident.problems.size() == 1 && incident.problems.front().object == "alert/" + channel.id) continue;
    std::vector<AlertMessage>& queue = state_.outboxes[channel.id].messages;
    if (queue.size() == kMaxQueuedMessages) queue.erase(queue.begin());
    queue.push_back(message);
    retries_[channel.id].at = {};  // The backoff of a refused message must not delay this one.
  }
}

Task<void> AlertSender::deliver(AlertChannel channel) {
  AlertState::Outbox& outbox = state_.outboxes[channel.id];
  Retry& retry = retries_[channel.id];
  while (!outbox.messages.empty() && context_.loop.now() >= retry.at && context_.objects.is_leader()) {
    const auto sent =
        co_await deliver_message(context_.http, channel, outbox.messages.front(), retry.backoff.failures());
    outbox.error = sent ? "" : to_utf8(sent.error().message.substr(0, 300));
    if (!sent) log::warn("failed to send an alert", {{"channel", channel.id}, {"error", outbox.error}});
    // A refused message stays until another one waits, so that its retries show whether the channel works.
    if (sent || (sent.error().is(kMessageRefused) && outbox.messages.size() > 1)) {
      outbox.messages.erase(outbox.messages.begin());
      retry.backoff.reset();
    } else {
      retry.at = context_.loop.now() + retry.backoff.next_delay();
    }
  }
}

Task<void> AlertSender::send_heartbeat() {
  if (settings_.heartbeat.empty() || settings_.is_heartbeat_paused || context_.loop.now() < next_heartbeat_)
    co_return;
  next_heartbeat_ = context_.loop.now() + kHeartbeatUrlInterval - kAlertInterval / 2;
  const auto sent =
      co_await send_request(context_.http, {.url = settings_.heartbeat, .response_timeout = 20s});
  state_.heartbeat_error = sent ? "" : to_utf8(sent.error().message.substr(0, 300));
}

Task<void> AlertSender::save() {
  if (context_.loop.now() < next_save_) co_return;
  ObjectStore& objects = context_.objects;
  const auto saved = co_await objects.edit_all([&](ObjectEdit& edit) {
    edit.put(state_);
    return objects.check_is_leader();
  });
  if (!saved && objects.is_leader()) next_save_ = context_.loop.now() + kFailedSaveDelay;
}

}  // namespace panal
