// The checks of `panal doctor` that concern the whole swarm, as pure functions of a manager's store and of
// what the nodes have reported.
#pragma once
#include "doctor/fix_commands.h"
#include "model/doctor_report.h"
#include "store/store.h"

namespace panal {

// The result of the survey for one node. In the survey, the manager that runs `panal doctor` requests each
// node's host checks and has the nodes probe each other's ports; see monitor/swarm_survey.h.
struct NodeSurvey {
  enum class Status { kChecked, kUnreachable };
  Status status = Status::kUnreachable;
  NodeState node_state = NodeState::kUnknown;  // when the survey started
  std::string error;                           // why it is unreachable
  Duration clock_offset{};                     // ahead of this manager's clock, at least
  InputFilters filters;                        // its firewalls, for the commands that open a blocked port
  std::vector<Problem> problems, hints;        // of its host
  // By TCP port: the IDs of the nodes that could not connect to it.
  std::map<uint16_t, std::set<std::string>> closed_to;
  std::vector<std::string> probed_by;  // the IDs of the nodes that sent probes to its data port
  // The IDs of the nodes of which no probe, or only the small one, arrived on the data port.
  std::set<std::string> lost_datagrams, lost_large_datagrams;
};

struct CaRotationFacts {
  WallTime started;
  std::set<std::string> blocking_nodes;  // the IDs of the nodes that have not completed the current phase
};

struct SwarmFacts {
  WallTime now;
  std::string self_id;
  bool has_leader = true;
  uint16_t data_port = 0;
  std::optional<WallTime> ca_expiry;
  std::optional<CaRotationFacts> ca_rotation;     // set while one is in progress
  bool has_outdated_backup = false;               // the latest swarm backup is from before a CA rotation
  std::string transport_error;                    // why this manager's tunnel reaches no other manager
  std::map<std::string, std::string> log_errors;  // by ID: why a manager cannot write its Raft log
  std::map<std::string, NodeSurvey> nodes;  // by ID; a node may be missing, and all are without a survey
};

// Includes the problems that the nodes have reported.
DoctorReport check_swarm(const Store& store, const SwarmFacts& facts);

}  // namespace panal
