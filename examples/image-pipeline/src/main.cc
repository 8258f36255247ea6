// The image-processing system: one program, a role each. See README.md.
#include <cstdio>
#include <cstdlib>
#include <string>
#include <vector>

#include "commands.h"
#include "filters.h"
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
  std::vector<std::string> words(argv + 1, argv + argc);
  if (words.empty()) return usage();
  const std::string role = words[0];
  const auto word = [&](size_t i, const char* fallback) { return i < words.size() ? words[i] : fallback; };
  catch_stop();
  if (role == "health") return check_health();
  if (role == "monitor") return monitor(word(1, "") == "--once");
  if (!start_vips(argv[0])) {
    std::fputs("failed to initialize libvips\n", stderr);
    return 1;
  }
  if (role == "worker") return work();
  if (role == "test") return test_all(word(1, "images"), word(2, "output"));
  if (role != "send") return usage();
  if (words.size() < 3) return send_some(word(1, "images"));
  const bool is_counted = words.size() == 5 && words[3] == "--count";
  if (words.size() != 3 && !is_counted) return usage();
  return send_all(words[1], words[2], is_counted ? std::atoi(words[4].c_str()) : 0);
}
