// The list of problems, as GET /panal/doctor and GET /panal/problems return it. Nodes also send problems to
// each other. docs/reference/api.md describes the fields.
#pragma once
#include <array>
#include <string>
#include <vector>

#include "base/time.h"
#include "model/enum_names.h"
#include "model/problem_kind.h"
#include "model/problem_subject.h"

namespace panal {

// How a problem ends. Only with kRun may a program run the commands without asking a person.
enum class Remedy {
  kManual,     // A person must decide or edit something. The commands help with that.
  kRun,        // The commands fix it as they stand, and destroy no data.
  kStartNode,  // A person must start the problem's node. The commands are for a node that will not return.
  kUnlock,     // The commands fix it, but read the unlock key from their input.
  kWait,       // It ends by itself, at the latest when the other problems are fixed.
};

inline constexpr std::array<std::string_view, 5> kRemedyNames = {"manual", "run", "start-node", "unlock",
                                                                 "wait"};
inline std::string_view name_of(Remedy remedy) { return kRemedyNames[static_cast<size_t>(remedy)]; }
// The remedy of a later release is left to a person.
inline bool from_name(std::string_view name, Remedy& remedy) {
  if (!find_enum(kRemedyNames, name, remedy)) remedy = Remedy::kManual;
  return true;
}

// How much has failed, for the kinds of problems that can get worse. It is unknown for all others, and in
// what a release before 0.12.0 has sent or stored.
enum class ProblemExtent { kUnknown, kPartial, kTotal };

inline constexpr std::array<std::string_view, 3> kProblemExtentNames = {"", "partial", "total"};
inline std::string_view name_of(ProblemExtent extent) {
  return kProblemExtentNames[static_cast<size_t>(extent)];
}
inline bool from_name(std::string_view name, ProblemExtent& extent) {
  if (!find_enum(kProblemExtentNames, name, extent)) extent = ProblemExtent::kUnknown;
  return true;
}

enum class Alerting {
  kNormal,
  kHeld,       // It may be a false alarm. It opens no incident yet, but keeps one open.
  kExplained,  // The alert of another problem covers it. Its own delay begins when that problem ends.
  kNever,      // A person has caused it on purpose.
};

// `kind` and `object` identify a problem for as long as it lasts. All other fields may change meanwhile.
struct Problem {
  OpenProblemKind kind;
  std::string message;                // what is wrong, why, and what it breaks, in complete sentences
  std::string fix;                    // what to do and where, in complete sentences
  std::vector<std::string> commands;  // shell commands that carry out the fix
  std::string node = {};              // the affected node's name; empty: the whole swarm, or the client
  std::string object = {};            // "swarm", or "TYPE/NAME" with an optional "/PART", as in "volume/db"
  Remedy remedy = Remedy::kManual;
  std::string run_on = {};  // the name of the node on which to run the commands; empty: any manager
  WallTime since = {};      // a check leaves it unset if it does not know; see ProblemHistory
  ProblemExtent extent = ProblemExtent::kUnknown;
  // The rest is not in the JSON. Each daemon derives it itself, so no node can hide another's problems.
  ProblemSubject subject = {};  // what is out of order, if other problems can follow from that
  ProblemCauses caused_by = {};
  Alerting alerting = Alerting::kNormal;
};

struct DoctorReport {
  std::vector<Problem> problems;
  std::vector<std::string> notes;   // what could not be checked
  std::vector<Problem> hints = {};  // risks of a setup that works as configured
};

template <class A>
void fields(A& a, Problem& problem) {
  std::string check = problem.kind.check(), kind = problem.kind.name();
  a("Check", check);
  a("Kind", kind);
  if (A::kReading) problem.kind = OpenProblemKind::parse(kind, check);
  a("Object", problem.object);
  a("Node", problem.node);
  std::string since = rfc3339(problem.since);
  a("Since", since);
  if (A::kReading) problem.since = parse_rfc3339(since).value_or(WallTime{});
  a("Message", problem.message);
  a("Fix", problem.fix);
  a("Remedy", problem.remedy);
  a("RunOn", problem.run_on);
  a("Commands", problem.commands);
  a.opt("Extent", problem.extent);
}
template <class A>
void fields(A& a, DoctorReport& report) {
  a("Problems", report.problems);
  a("Hints", report.hints);
  a("Notes", report.notes);
}

}  // namespace panal
