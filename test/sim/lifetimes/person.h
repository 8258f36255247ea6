// The person who owns the project. Each step is a few edits, a command, or something that happens to a
// server.
#pragma once
#include "sim/lifetimes/commands.h"

namespace panal::lifetime_sim {

class Person {
 public:
  explicit Person(World& world);

  // Writes the project, and may start it with Compose.
  void set_up();
  void deploy();
  // Returns false once the project has been replaced by one of another name.
  bool step();

 private:
  void pass_time();
  MemoryDisk& disk_of(Via via) const;
  // Returns the new contents, by relative path.
  Texts draw_edits(const MemoryDisk& disk, const std::string& directory);
  void edit(MemoryDisk& disk, const std::string& directory);
  void copy_to_laptop();
  Answer draw_answer();
  void roll_back();
  void use_compose();
  void change_surroundings();
  void move_directory();
  void delete_old_directory();
  bool deploy_under_another_name();

  World& world_;
  sim::Random& random_;
  Commands commands_;
  Via usual_via_;
  bool tracks_env_;
  std::string here_;  // the directory of the person's shell on the server
  std::vector<std::string> old_directories_;
  int last_number_ = 0;
};

}  // namespace panal::lifetime_sim
