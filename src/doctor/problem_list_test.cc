#include "doctor/problem_list.h"

#include <doctest/doctest.h>

#include "base/json.h"

namespace panal {

TEST_CASE("problems: the start time stays while a problem lasts, and is new when it returns") {
  ProblemHistory history;
  const auto since = [&history](std::string message, WallTime own, WallTime now) {
    DoctorReport report{
        {{.kind = ProblemKind::kJob, .message = std::move(message), .object = "service/a", .since = own}}};
    history.record(report, now);
    return report.problems[0].since;
  };
  CHECK(since("failed", WallTime(50s), WallTime(100s)) == WallTime(50s));
  CHECK(since("failed again", WallTime(150s), WallTime(200s)) == WallTime(50s));
  DoctorReport clean;
  history.record(clean, WallTime(300s));
  CHECK(since("failed", WallTime{}, WallTime(400s)) == WallTime(400s));
}

TEST_CASE("problems: those of an older node get a kind and unique identities, and need a person") {
  auto report =
      decode_json<DoctorReport>(R"({"Problems":[{"Check":"dns"},{"Check":"dns","Remedy":"later"}]})");
  REQUIRE(report.has_value());
  for (Problem& problem : report->problems) attribute_to_node(problem, "id", "node2");
  ProblemHistory().record(*report, WallTime(100s));
  CHECK(report->problems[0].kind == ProblemKind::kDns);
  CHECK(report->problems[0].object == "node/id");
  CHECK(report->problems[1].object == "node/id#2");
  for (const Problem& problem : report->problems) CHECK(problem.remedy == Remedy::kManual);
}

TEST_CASE("problems: docker info gets a few lines of plain text") {
  DoctorReport report;
  report.problems.assign(500, {.message = "a\x1b[2J\nWARNING: b"});
  const std::vector<std::string> lines = problem_warnings(report);
  REQUIRE(lines.size() == 11);
  CHECK(lines.front() == "WARNING: a\\x1b[2J WARNING: b");
  CHECK(lines.back().contains("490 more"));
}

}  // namespace panal
