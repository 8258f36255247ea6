// What `panal top` shows: sections of rows, as the engine has them now.
#pragma once
#include <map>
#include <string>
#include <vector>

#include "client/client.h"

namespace panal::cli {

/// Of a container, or of all that a node or service has.
struct ResourceUsage {
  double cpus = 0;    // 1: one of them all the time
  double memory = 0;  // bytes
  ResourceUsage& operator+=(const ResourceUsage& other) {
    cpus += other.cpus;
    memory += other.memory;
    return *this;
  }
};

struct TopRow {
  std::string name;
  std::vector<std::string> cells;
  ResourceUsage usage;
};

struct TopSection {
  std::string title;  // of the first column
  std::vector<std::string> headings;
  std::vector<TopRow> rows;
  bool has_usage = true;
};

struct TopView {
  std::string summary;
  std::vector<TopSection> sections;
  std::string error;  // why there is nothing new
};

/// What containers use, reckoned from two looks at each. On a manager those of other nodes answer, too.
class UsageSampler {
 public:
  explicit UsageSampler(const Client& engine) : engine_(engine) {}
  /// Several at once; of very many only some each time, in turn.
  void sample(const std::vector<std::string>& containers);
  ResourceUsage usage_of(const std::string& container) const;

 private:
  struct Sample {
    double cpu_seconds = 0;   // seconds of processors since its start
    double time_seconds = 0;  // seconds, by the clock of its node
    ResourceUsage usage;
  };
  static Sample parse_sample(const Json& stats, const Sample& previous);

  const Client& engine_;
  std::map<std::string, Sample> samples_;
  size_t next_index_ = 0;
};

/// The swarm, or what this node has where it is in none.
Result<TopView> collect_view(Client& engine, UsageSampler& sampler);

enum class SortOrder { kName, kCpu, kMemory };
/// At most so many lines, by taking from the longest sections; 0: all.
std::string render_view(const TopView& view, SortOrder order, size_t max_lines);

}  // namespace panal::cli
