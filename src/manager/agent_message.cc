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
// Encodes or decodes the pairs of task ID and usage as a list of objects.
template <class A>
void usage_field(A& a, AgentMessage& m) {
  std::vector<UsageRow> rows;
  rows.reserve(m.usage.size());
  for (const auto& [id, usage] : m.usage) rows.push_back({id, usage});
  a.opt("Usage", rows);
  if (!A::kReading) return;
  m.usage.clear();
  for (const auto& r : rows) m.usage.emplace_back(r.id, r.usage);
}
template <class A>
void fields(A& a, AgentMessage& m) {
  // This function both encodes and decodes, so the statuses are copied into rows here, and back at the end.
  std::vector<StatusRow> rows;
  rows.reserve(m.statuses.size());
  for (auto& [id, s] : m.statuses) rows.push_back({id, s});
  a.opt("Statuses", rows);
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
  a.opt("Calms", m.supports_scaling);
  usage_field(a, m);
  a.opt("Paths", m.paths);
  a.opt("Volumes", m.volumes);
  a.opt("Ingress", m.ingress);
  a.opt("DrainHold", m.drain_hold_ms);
  if (!A::kReading) return;
  m.statuses.clear();
  for (auto& r : rows) m.statuses.emplace_back(r.id, r.status);
}
std::string encode(const AgentMessage& m) {
  // NOLINTNEXTLINE(performance-unnecessary-copy-initialization): fields() also modifies what it encodes.
  AgentMessage copy = m;
  return encode_json(copy);
}
Result<AgentMessage> decode_agent_message(const std::string& bytes) {
  return decode_json<AgentMessage>(bytes);
}

}  // namespace panal
