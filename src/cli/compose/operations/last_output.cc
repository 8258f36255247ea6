#include "cli/compose/operations/last_output.h"

#include <cstdio>

#include "cli/service/failure_report.h"

namespace panal::compose {

static void print_output_block(const std::string& title, const std::vector<std::string>& lines) {
  if (lines.empty()) return;
  std::fprintf(stderr, "%s:\n", title.c_str());
  for (const std::string& line : lines) std::fprintf(stderr, "  | %s\n", line.c_str());
}

void print_last_output(const Context& ctx, const client::ContainerDetails& container) {
  if (ctx.progress != ProgressMode::kText) return;
  const std::vector<std::string> lines =
      cli::read_last_lines(container.has_tty, [&](const auto& options, const client::BodySink& sink) {
        return ctx.client.containers().logs(container.id, options, sink);
      });
  cli::LastLines health_check;
  if (container.is_running && container.health == "unhealthy") health_check.feed(container.health_output);

  const OutputLock output_lock;
  print_output_block("The last output of " + container.name, lines);
  print_output_block("The last health check of " + container.name, health_check.lines());
}

}  // namespace panal::compose
