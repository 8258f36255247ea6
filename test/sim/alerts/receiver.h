// The webhook that receives a simulated swarm's alerts. It sometimes fails or refuses a message, but never
// the same one twice, so every alert can arrive.
#pragma once
#include <set>

#include "io/http_client.h"
#include "model/alert_settings.h"
#include "sim/random.h"

namespace panal::sim {

class AlertReceiver {
 public:
  static constexpr const char* kUrl = "https://alerts.example/hook";

  explicit AlertReceiver(Random random) : random_(random) {}

  Result<HttpResponse> receive(const HttpClientRequest& request, MonoTime now);
  // Returns true if a delivered alert that is not resolved has this problem. A shortened alert stands for the
  // problems of the version that was refused.
  bool is_firing(const OpenProblemKind& kind, const std::string& object) const;
  bool is_any_firing() const { return !firing_.empty(); }
  // Forgets the alerts that are not resolved. A full queue may have dropped their last messages.
  void forget_firing() { firing_.clear(); }
  // Describes the last messages, for the report of a failed run.
  std::string describe() const;

  // Called for each alert that is delivered, with all its problems.
  std::function<void(const AlertMessage&)> on_firing;

 private:
  void accept(AlertMessage message, MonoTime now);

  Random random_;
  std::set<std::pair<std::string, AlertMessage::Status>> disturbed_;  // With the ID of the incident.
  std::map<std::string, std::vector<Problem>> refused_, firing_;      // By the ID of the incident.
  std::vector<std::pair<MonoTime, AlertMessage>> delivered_;
};

// Describes each problem in one line.
std::string describe_problem_list(const std::vector<Problem>& problems);

}  // namespace panal::sim
