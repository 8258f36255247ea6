// What `panal top` shows: sections of rows, as the engine has them now.
#pragma once
#include <map>
#include <string>
#include <vector>

#include "client/client.h"

namespace panal::cli {

/// Of a container, or of all that a node or service has.
struct Load {
  double processors = 0;  // 1: one of them all the time
  double memory = 0;      // bytes
  Load& operator+=(const Load& other) {
    processors += other.processors;
    memory += other.memory;
    return *this;
  }
};

struct SceneRow {
  std::string name;
  std::vector<std::string> cells;
  Load load;
};

struct Section {
  std::string title;  // of the first column
  std::vector<std::string> headings;
  std::vector<SceneRow> rows;
  bool has_load = true;
};

struct Scene {
  std::string summary;
  std::vector<Section> sections;
  std::string error;  // why there is nothing new
};

/// What containers use, reckoned from two looks at each. On a manager those of other nodes answer, too.
class Loads {
 public:
  explicit Loads(const Engine& engine) : engine_(engine) {}
  /// Several at once; of very many only some each time, in turn.
  void look(const std::vector<std::string>& containers);
  Load of(const std::string& container) const;

 private:
  struct Seen {
    double used = 0;  // seconds of processors since its start
    double at = 0;    // seconds, by the clock of its node
    Load load;
  };
  static Seen seen(const Json& stats, const Seen& before);

  const Engine& engine_;
  std::map<std::string, Seen> seen_;
  size_t turn_ = 0;
};

/// The swarm, or what this node has where it is in none.
Result<Scene> look_around(Engine& engine, Loads& loads);

enum class Order { kName, kProcessors, kMemory };
/// At most so many lines, by taking from the longest sections; 0: all.
std::string scene_text(const Scene& scene, Order order, size_t lines);

}  // namespace panal::cli
