#include "manager/agent_message.h"

#include "model/cluster_json.h"
#include "swarm/volumes/report_json.h"

namespace panal {

struct StatusRow {
  std::string id;
  TaskStatus status;
};
template <class A>
void fields(A& a, StatusRow& r) {
  a("Task", r.id);
  a("Status", r.status);
}
struct UsageRow {
  std::string id;
  TaskUsage usage;
};
template <class A>
void fields(A& a, UsageRow& r) {
  a("Task", r.id);
  a.opt("CPU", r.usage.cpu_ns);
  a.opt("Memory", r.usage.memory_bytes);
  a.opt("Connections", r.usage.connections);
  a.opt("Requests", r.usage.requests);
}
// Encodes or decodes pairs of a task ID and a value as a list of objects.
template <class Row, class A, class Value>
static void rows_field(A& a, const char* key, std::vector<std::pair<std::string, Value>>& pairs) {
  std::vector<Row> rows;
  rows.reserve(pairs.size());
  for (const auto& [id, value] : pairs) rows.push_back({id, value});
  a.opt(key, rows);
  if (!A::kReading) return;
  pairs.clear();
  for (auto& [id, value] : rows) pairs.emplace_back(std::move(id), std::move(value));
}
template <class A>
void fields(A& a, AgentMessage& m) {
  rows_field<StatusRow>(a, "Statuses", m.statuses);
  a.opt("Ack", m.ack);
  a.opt("Hello", m.is_hello);
  if (m.is_hello) {
    a("Description", m.description);
    a("Address", m.address);
    a("ManagerAddress", m.manager_address);
    a("RaftID", m.raft_id);
    a.opt("DataAddress", m.data_address);
    a.opt("AddressError", m.address_error);
  }
  // These two keys differ from the field names, and are fixed by the wire format.
  a.opt("RunsOn", m.containers_keep_running);
  a.opt("ShuttingDown", m.is_shutting_down);
  a.opt("Calms", m.supports_scaling);
  rows_field<UsageRow>(a, "Usage", m.usage);
  a.opt("Paths", m.paths);
  a.opt("Volumes", m.volumes);
  a.opt("Ingress", m.ingress);
  a.opt("DrainHold", m.drain_hold_ms);
  a.opt("Facts", m.facts);
}
std::string encode(const AgentMessage& message) { return encode_json(message); }
Result<AgentMessage> decode_agent_message(const std::string& bytes) {
  return decode_json<AgentMessage>(bytes);
}

}  // namespace panal
