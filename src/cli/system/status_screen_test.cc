#include "cli/system/status_screen.h"

#include <doctest/doctest.h>

#include "base/terminal_text.h"
#include "base/text.h"

namespace panal::cli {

static StatusReport make_working_status(size_t count) {
  StatusReport status;
  for (size_t i = 0; i < count; ++i) {
    const std::string number = std::to_string(i);
    status.nodes.push_back({number, "node" + number, "worker", "ready",
                            HostUsage{5, 8ULL << 30, 2ULL << 30, 100ULL << 30, 10ULL << 30}});
    WorkloadVerdict& workload = status.workloads.emplace_back();
    workload.name = "web" + number;
    workload.state = WorkloadState::kWorking;
    status.sites.push_back({number + ".example.org", workload.name, WorkloadState::kWorking, ""});
  }
  status.protection.push_back({"Backups", WorkloadState::kWorking, "complete, 3 hours ago"});
  return status;
}

TEST_CASE("status screen: the first line promises no more than is known") {
  StatusReport status = make_working_status(2);
  const auto answer = [&] { return split(render_status(status, 200), '\n').front(); };
  CHECK(answer() == "Everything is working.");
  CHECK(render_status(status, 80).contains("node1  worker  ready  5%   25% of 8.0GiB  10% of 100GiB\n"));
  status.protection[0].state = WorkloadState::kStopped;
  CHECK(answer() == "Everything is working, but backups are off.");
  status.protection[0].state = WorkloadState::kUnknown;
  CHECK(answer() == "No problems found, but backups are unknown.");
  status.is_this_node_only = true;
  CHECK(answer() == "Everything on this node is working.");
  status.workloads[1].state = WorkloadState::kUnknown;
  CHECK(answer() == "No problems found on this node, but 1 workload is unknown.");
  status = {};
  CHECK(answer() == "No problems found, but the status is unknown.");
  status.report.problems.emplace_back();
  CHECK(answer() == "Found 1 problem.");
}

TEST_CASE("status screen: a large swarm fits, and shows or counts what needs attention") {
  StatusReport status = make_working_status(200);
  status.nodes[150].state = "down";
  status.omitted_nodes = 9800;
  for (size_t i = 100; i < 200; ++i) {
    status.workloads[i].state = WorkloadState::kFailing;
    status.workloads[i].message = "\x1b[2J\n" + std::string(200, 'x');
    status.report.problems.push_back(
        {ProblemKind::kServiceTasks, "It fails.\n    rm -rf /", "Read its log.", {"panal service logs web"}});
  }
  const std::string screen = render_status(status, 80);
  const auto lines = split(screen, '\n');
  CHECK(lines.size() <= 41U);
  for (const std::string& line : lines) CHECK(display_width(line) <= 80U);
  CHECK(screen.contains("\nnode150 "));
  CHECK(screen.contains("... and 199 ready, 9800 not listed\n"));
  CHECK(screen.contains(" failing, 100 working\n"));
  CHECK(screen.contains("\n  Fix: Read its log.\n    panal service logs web\n"));
  CHECK(screen.contains(" more problems.\n"));
  CHECK(!screen.contains('\x1b'));
  CHECK(!screen.contains("\n    rm"));
}

TEST_CASE("status screen: the limitations of hosts leave room for the fix of an outage") {
  StatusReport status = make_working_status(2);
  status.report.problems.assign(10, {ProblemKind::kCgroup, "A controller is missing.", "Enable it.", {}});
  status.report.problems.push_back({ProblemKind::kServiceTasks, "It fails.", "Read its log.", {}});
  CHECK(render_status(status, 80).contains("It fails.\n  Fix: Read its log.\n[cgroup] "));
}

TEST_CASE("status screen: it names the nodes that were not checked") {
  StatusReport status = make_working_status(2);
  status.nodes[1].usage.reset();
  const auto lines = split(render_status(status, 200), '\n');
  CHECK(lines.at(0) == "No problems found, but 1 node could not be checked fully.");
  CHECK(lines.at(1).ends_with("nodes that do not respond: node1."));
}

TEST_CASE("status screen: a long message goes below its row") {
  StatusReport status = make_working_status(2);
  WorkloadVerdict& workload = status.workloads[0];
  workload.name = "nextcloud-database-1";
  workload.state = WorkloadState::kFailing;
  workload.message = "it keeps restarting; its last run exited with code 137 (out of memory)";
  CHECK(render_status(status, 80).contains("  failing\n  " + workload.message + "\n"));
  CHECK(render_status(status, 200).contains("  failing  " + workload.message + "\n"));
}

}  // namespace panal::cli
