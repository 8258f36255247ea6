#include "cli/system/problem_output.h"

#include "base/json_path.h"
#include "base/text.h"
#include "cli/service/failure_report.h"
#include "client/containers.h"
#include "client/system.h"

namespace panal::cli {

static std::vector<std::string> read_service_output(const client::Client& client, const std::string& name) {
  const auto service = client.services().inspect(name);
  if (!service) return {};
  // The earlier failures of a service that only waits would mislead.
  const auto verdict = client.services().verdict(service->id);
  if (!verdict || verdict->state != WorkloadState::kFailing) return {};
  return explain_failure(client, *service);
}

static void append_output_block(const char* title, const std::vector<std::string>& lines,
                                std::vector<std::string>& out) {
  if (!lines.empty()) out.emplace_back(title);
  for (const std::string& line : lines) out.push_back("  | " + line);
}

static std::vector<std::string> read_container_output(const client::Client& client,
                                                      const std::string& node_id, const std::string& name) {
  if (node_id != "host") {
    const auto info = client.system().info();
    if (!info || string_at(*info, {"Swarm", "NodeID"}) != node_id) return {};
  }
  const auto container = client.containers().inspect(name);
  if (!container) return {};

  std::vector<std::string> out;
  const auto request = [&](const client::LogOptions& options, const client::BodySink& sink) {
    return client.containers().logs(container->id, options, sink);
  };
  append_output_block("Its last output:", read_last_lines(container->has_tty, request), out);
  LastLines health_check;
  if (container->is_running && container->health == "unhealthy") health_check.feed(container->health_output);
  append_output_block("Its last health check:", health_check.lines(), out);
  return out;
}

std::vector<std::string> read_problem_output(const client::Client& client, const Problem& problem) {
  const std::vector<std::string> object = split(problem.object, '/');
  if ((problem.kind == ProblemKind::kServiceTasks || problem.kind == ProblemKind::kJob) && object.size() == 2)
    return read_service_output(client, object[1]);
  if (problem.kind == ProblemKind::kContainer && object.size() == 3)
    return read_container_output(client, object[1], object[2]);
  return {};
}

}  // namespace panal::cli
