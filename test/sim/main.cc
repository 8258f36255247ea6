// Runs a simulator for a range of seeds: the cluster simulator (scenario.h), or the one in the directory that
// an option such as --engine names.
//
// A failing seed prints the violation and the end of its trace. A seed that crashes the simulator also ends
// the run, unless --keep-going is given. To test determinism, every tenth cluster or volume seed runs twice;
// with 100 or more seeds, every hundredth does.
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <sys/wait.h>
#include <unistd.h>

#include <chrono>
#include <csignal>
#include <cstdlib>
#include <functional>
#include <optional>
#include <vector>

#include "base/check.h"
#include "sim/backups/scenario.h"
#include "sim/engine/scenario.h"
#include "sim/git/scenario.h"
#include "sim/lifetimes/scenario.h"
#include "sim/membership/scenario.h"
#include "sim/paths/scenario.h"
#include "sim/projects/scenario.h"
#include "sim/scenario.h"
#include "sim/upgrades/scenario.h"
#include "sim/volumes/scenario.h"

namespace {

using Clock = std::chrono::steady_clock;

constexpr const char* kUsage =
    "usage: sim [--backups | --deployments | --engine | --git | --lifetimes | --membership | --paths | "
    "--projects | --upgrades | --volumes] "
    "[--seed N] "
    "[--seeds COUNT] "
    "[--minutes M] "
    "[--keep-going] "
    "[--verbose] "
    "[--stats]\n";

enum class Simulator {
  kCluster,
  kBackups,
  kDeployments,
  kEngine,
  kGit,
  kLifetimes,
  kMembership,
  kPaths,
  kProjects,
  kUpgrades,
  kVolumes
};

struct Options {
  Simulator simulator = Simulator::kCluster;
  uint64_t first = 1, count = 1;
  Clock::time_point deadline = Clock::time_point::max();
  bool keep_going = false, verbose = false, print_stats = false;
};

// The results of the seeds that have finished, which are always the first ones of the range.
struct Results {
  uint64_t passed = 0;
  std::vector<uint64_t> failed;

  uint64_t finished() const { return passed + failed.size(); }
  void add(uint64_t seed, bool has_passed) {
    if (has_passed)
      ++passed;
    else
      failed.push_back(seed);
  }
};

uint64_t g_seed = 0;
Results g_results;

std::optional<Options> parse_options(int argc, char** argv) {
  Options options;
  for (int i = 1; i < argc; ++i) {
    const std::string arg = argv[i];
    const bool has_value = i + 1 < argc;
    if (arg == "--seed" && has_value) {
      options.first = std::strtoull(argv[++i], nullptr, 10);
    } else if (arg == "--seeds" && has_value) {
      options.count = std::strtoull(argv[++i], nullptr, 10);
    } else if (arg == "--minutes" && has_value) {
      const std::chrono::duration<double> limit(std::strtod(argv[++i], nullptr) * 60);
      options.deadline = Clock::now() + std::chrono::duration_cast<Clock::duration>(limit);
      if (options.count == 1) options.count = UINT64_MAX;
    } else if (arg == "--backups") {
      options.simulator = Simulator::kBackups;
    } else if (arg == "--deployments") {
      options.simulator = Simulator::kDeployments;
    } else if (arg == "--engine") {
      options.simulator = Simulator::kEngine;
    } else if (arg == "--git") {
      options.simulator = Simulator::kGit;
    } else if (arg == "--lifetimes") {
      options.simulator = Simulator::kLifetimes;
    } else if (arg == "--membership") {
      options.simulator = Simulator::kMembership;
    } else if (arg == "--paths") {
      options.simulator = Simulator::kPaths;
    } else if (arg == "--projects") {
      options.simulator = Simulator::kProjects;
    } else if (arg == "--upgrades") {
      options.simulator = Simulator::kUpgrades;
    } else if (arg == "--volumes") {
      options.simulator = Simulator::kVolumes;
    } else if (arg == "--keep-going") {
      options.keep_going = true;
    } else if (arg == "--verbose") {
      options.verbose = true;
    } else if (arg == "--stats") {
      options.print_stats = true;
    } else {
      return std::nullopt;
    }
  }
  return options;
}

void print_failure(uint64_t seed, const std::string& reason) {
  fmt::print("seed {} FAILED: {}\n", seed, reason);
  std::fflush(stdout);
}

void print_summary() {
  if (!g_results.failed.empty()) fmt::print("failed seeds: {}\n", fmt::join(g_results.failed, " "));
  fmt::print("{} passed, {} failed\n", g_results.passed, g_results.failed.size());
  std::fflush(stdout);
}

void end_run_on_crash(int signal) {
  panal::sim::print_current_trace();
  print_failure(g_seed, fmt::format("the simulator crashed with signal {}", signal));
  g_results.add(g_seed, false);
  print_summary();
  _exit(1);
}

void end_worker_on_crash(int) {
  panal::sim::print_current_trace();
  _exit(1);
}

void on_crash(void (*handler)(int)) {
  std::signal(SIGABRT, handler);
  std::signal(SIGSEGV, handler);
}

std::string run_seed(const Options& options, uint64_t seed) {
  if (options.simulator == Simulator::kBackups) return panal::backup_sim::run_seed(seed, options.verbose);
  if (options.simulator == Simulator::kEngine) return panal::engine_sim::run_seed(seed, options.verbose);
  if (options.simulator == Simulator::kGit) return panal::git_sim::run_seed(seed, options.verbose);
  if (options.simulator == Simulator::kLifetimes) return panal::lifetime_sim::run_seed(seed, options.verbose);
  if (options.simulator == Simulator::kPaths) return panal::path_sim::run_seed(seed, options.verbose);
  if (options.simulator == Simulator::kUpgrades) return panal::upgrade_sim::run_seed(seed, options.verbose);
  const uint64_t repeat_every = options.count < 100 ? 10 : 100;
  const panal::sim::RunOptions run_options{.verbose = options.verbose,
                                           .print_stats = options.print_stats,
                                           .repeat = seed % repeat_every == 0,
                                           .only_deployments = options.simulator == Simulator::kDeployments};
  if (options.simulator == Simulator::kProjects) return panal::project_sim::run_seed(seed, run_options);
  if (options.simulator == Simulator::kVolumes) return panal::volume_sim::run_seed(seed, run_options);
  if (options.simulator == Simulator::kMembership) return panal::membership_sim::run_seed(seed, run_options);
  return panal::sim::run_seed(seed, run_options);
}

// Runs the seeds that have no result yet.
void run_seeds(const Options& options, const std::function<void(bool passed)>& report) {
  for (uint64_t i = g_results.finished(); i < options.count && Clock::now() < options.deadline; ++i) {
    g_seed = options.first + i;
    const std::string violation = run_seed(options, g_seed);
    if (!violation.empty()) print_failure(g_seed, violation);
    std::fflush(stdout);
    report(violation.empty());
  }
  panal::sim::print_step_counts();
  if (options.print_stats) panal::lifetime_sim::print_situation_counts();
}

// Runs the seeds in a child process, which reports each result as one byte. Returns false if it crashed.
bool run_seeds_in_worker(const Options& options, const std::function<void(bool passed)>& report) {
  int results[2];
  CHECK(::pipe(results) == 0);
  const pid_t worker = ::fork();
  CHECK(worker >= 0);
  if (worker == 0) {
    ::close(results[0]);
    on_crash(end_worker_on_crash);
    run_seeds(options, [&](bool passed) { CHECK(::write(results[1], &passed, 1) == 1); });
    std::exit(0);
  }
  ::close(results[1]);
  for (bool passed = false; ::read(results[0], &passed, 1) == 1;) report(passed);
  ::close(results[0]);
  int status = 0;
  CHECK(::waitpid(worker, &status, 0) == worker);
  return status == 0;
}

}  // namespace

int main(int argc, char** argv) {
  const std::optional<Options> options = parse_options(argc, argv);
  if (!options) {
    std::fputs(kUsage, stderr);
    return 2;
  }
  const auto next_seed = [&] { return options->first + g_results.finished(); };
  const auto record = [&](bool passed) { g_results.add(next_seed(), passed); };
  if (options->keep_going) {
    while (!run_seeds_in_worker(*options, record)) {
      print_failure(next_seed(), "the simulator crashed");
      record(false);
      if (g_results.finished() >= options->count || Clock::now() >= options->deadline) break;
    }
  } else {
    on_crash(end_run_on_crash);
    run_seeds(*options, record);
  }
  print_summary();
  return g_results.failed.empty() ? 0 : 1;
}
