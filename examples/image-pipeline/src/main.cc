// The image pipeline: one program with a subcommand for each role. See README.md.
#include <cstdio>
#include <cstdlib>
#include <string>
#include <vector>

#include "commands.h"
#include "filters.h"
#include "number.h"
#include "redis.h"

using namespace pipeline;

static int usage() {
  std::fputs(
      "Usage: image-pipeline COMMAND\n\n"
      "  worker                     Process tasks from the queue\n"
      "  send [DIR]                 Queue one task for each filter\n"
      "  send DIR OUT [--count N]   Apply every filter to the pictures in DIR and verify the results\n"
      "  monitor [--once]           Show the queue, the workers and the failures\n"
      "  test [DIR [OUT]]           Process ten pictures and report the time\n"
      "  health                     Check the health of the worker in this container\n\n"
      "Set REDIS=HOST:PORT to the address of Redis (default redis:6379).\n",
      stderr);
  return 2;
}

int main(int argc, char** argv) {
  std::vector<std::string> args(argv + 1, argv + argc);
  if (args.empty()) return usage();
  const std::string command = args[0];
  const auto arg = [&](size_t i, const char* fallback) { return i < args.size() ? args[i] : fallback; };
  install_stop_handler();
  if (command == "health") return check_health();
  if (command == "monitor") return run_monitor(arg(1, "") == "--once");
  if (!start_vips(argv[0])) {
    std::fputs("failed to initialize libvips\n", stderr);
    return 1;
  }
  if (command == "worker") return run_worker();
  if (command == "test") return run_benchmark(arg(1, "images"), arg(2, "output"));
  if (command != "send") return usage();
  if (args.size() < 3) return send_samples(arg(1, "images"));
  const bool has_count = args.size() == 5 && args[3] == "--count";
  if (args.size() != 3 && !has_count) return usage();
  const auto count = parse_number<int>(arg(4, "0"));
  return count ? process_directory(args[1], args[2], *count) : usage();
}
