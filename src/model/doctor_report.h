// The result of `panal doctor`, as GET /panal/doctor returns it. Nodes also send problems to each other.
#pragma once
#include <string>
#include <vector>

namespace panal {

struct Problem {
  std::string check;                  // a stable name, such as "disk"
  std::string message;                // what is wrong and what it breaks, in complete sentences
  std::string fix;                    // what to do and where, in complete sentences
  std::vector<std::string> commands;  // shell commands that carry out the fix
  std::string node = {};              // the affected node's name; empty: the whole swarm, or the client
};

struct DoctorReport {
  std::vector<Problem> problems;
  std::vector<std::string> notes;  // what could not be checked
};

template <class A>
void fields(A& a, Problem& problem) {
  a("Check", problem.check);
  a("Node", problem.node);
  a("Message", problem.message);
  a("Fix", problem.fix);
  a("Commands", problem.commands);
}
template <class A>
void fields(A& a, DoctorReport& report) {
  a("Problems", report.problems);
  a("Notes", report.notes);
}

}  // namespace panal
