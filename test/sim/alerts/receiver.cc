#include "sim/alerts/receiver.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/check.h"
#include "base/json.h"
#include "sim/timeline.h"

namespace panal::sim {

static constexpr double kDisturbedMessageShare = 0.2;
static constexpr size_t kMaxDescribedMessages = 30;

std::string describe_problem_list(const std::vector<Problem>& problems) {
  std::string out;
  for (const Problem& problem : problems) {
    out += fmt::format("    {} {} ({}): {}", problem.kind.name(), problem.object, name_of(problem.remedy),
                       problem.message);
    for (const ProblemSubject& cause : problem.caused_by) out += " [possible cause: " + cause.id + "]";
    out += "\n";
  }
  return out;
}

Result<HttpResponse> AlertReceiver::receive(const HttpClientRequest& request, MonoTime now) {
  auto message = decode_json<AlertMessage>(request.body);
  CHECK(message.has_value());
  const bool is_disturbed = message->status != AlertMessage::Status::kTest &&
                            random_.chance(kDisturbedMessageShare) &&
                            disturbed_.emplace(message->id, message->status).second;
  HttpResponse response;
  response.status = 200;
  if (!is_disturbed) {
    accept(std::move(*message), now);
    return response;
  }

  const uint64_t roll = random_.below(4);
  if (roll == 0) return fail(Code::kUnavailable, "connection refused");
  if (roll == 1) {
    accept(std::move(*message), now);
    return fail(Code::kTimeout, "the connection broke before the response");
  }
  response.status = roll == 2 ? 503 : 400;
  if (response.status == 400) refused_.try_emplace(message->id, message->problems);
  return response;
}

void AlertReceiver::accept(AlertMessage message, MonoTime now) {
  delivered_.emplace_back(now, message);
  if (message.status == AlertMessage::Status::kResolved) firing_.erase(message.id);
  if (message.status != AlertMessage::Status::kFiring) return;
  if (const auto refused = refused_.find(message.id); refused != refused_.end())
    message.problems = refused->second;
  firing_[message.id] = message.problems;
  if (on_firing) on_firing(message);
}

bool AlertReceiver::is_firing(const OpenProblemKind& kind, const std::string& object) const {
  for (const auto& [id, problems] : firing_)
    for (const Problem& problem : problems)
      if (problem.kind == kind && problem.object == object) return true;
  return false;
}

std::string AlertReceiver::describe() const {
  std::string out;
  for (size_t i = delivered_.size() - std::min(delivered_.size(), kMaxDescribedMessages);
       i < delivered_.size(); ++i) {
    const auto& [time, message] = delivered_[i];
    out += fmt::format("  at {} s, {} {}: {}\n", (time - kSimulationStart) / 1s, name_of(message.status),
                       message.id, message.title);
    out += describe_problem_list(message.problems);
  }
  return out;
}

}  // namespace panal::sim
