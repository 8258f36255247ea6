// Turns the findings of the checks into one list, in which each problem has an identity and a start time.
// This code does no I/O.
#pragma once
#include <map>

#include "model/doctor_report.h"

namespace panal {

// Completes a problem of one node. Its `object` is empty, or names a part of the node such as "vxlan". The
// problem may come from that node, which thus can speak neither for another object nor for another node's
// shell. `node_id` is empty outside a swarm.
void attribute_to_node(Problem& problem, const std::string& node_id, const std::string& node_name);

// Remembers when this daemon first saw each problem. It forgets a problem that is missing from a list.
class ProblemHistory {
 public:
  // Sets `since` in all problems and hints, and makes their identities unique. The time that a problem has at
  // its first appearance stays, even if its check later reports another.
  void record(DoctorReport& report, WallTime now);

 private:
  using Identity = std::pair<std::string, std::string>;  // kind and object

  std::map<Identity, WallTime> since_;
};

// Returns the lines for the Warnings of `docker info`: the first few problems and hints.
std::vector<std::string> problem_warnings(const DoctorReport& report);

}  // namespace panal
