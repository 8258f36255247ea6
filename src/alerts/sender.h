// On the leader, watches the list of problems, sends the alerts and requests the heartbeat. It is the only
// writer of AlertState.
//
// A message is stored before it is sent, and removed afterwards, so a change of the leader loses none, and
// repeats one only if it comes between the two. If the store fails, as on a full disk, it is sent anyway.
#pragma once
#include "alerts/delivery.h"
#include "alerts/incidents.h"
#include "base/backoff.h"
#include "io/http_client.h"
#include "node/object_store.h"

namespace panal {

struct AlertContext {
  Loop& loop;
  Entropy& entropy;
  HttpClient& http;
  ObjectStore& objects;
  std::function<Task<DoctorReport>()> list_problems;
  std::string hostname;
  std::function<void(const AlertMessage&)> on_alert = nullptr;
};

class AlertSender {
 public:
  explicit AlertSender(const AlertContext& context)
      : context_(context), author_(context.entropy.swarm_id()) {}
  Task<void> run(CancelToken& stop);

 private:
  struct Retry {
    Backoff backoff{5s, 5min};
    MonoTime at;
  };

  void load(AlertSettings settings);
  Task<void> step();
  void open_incident(std::vector<Problem> problems);
  void resolve_partly(Incident ended);
  void enqueue(const AlertMessage& message, const Incident& incident);
  Task<void> deliver(AlertChannel channel);
  Task<void> send_heartbeat();
  Task<void> save();

  const AlertContext& context_;
  const std::string author_;
  AlertSettings settings_;
  AlertState state_;
  std::string loaded_state_;  // the last one of another author
  IncidentTracker tracker_;
  std::map<std::string, Retry> retries_;  // by channel ID
  MonoTime last_step_, next_heartbeat_, next_save_;
};

}  // namespace panal
