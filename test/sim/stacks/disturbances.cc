#include "sim/stacks/disturbances.h"

namespace panal::sim {

bool Disturbances::inject(Submission* editable) {
  bool is_edited = false;
  for (int i = 0; i < 2; ++i) {
    const auto has_ended = [this] { return results_.have_all_ended(); };
    if (world_.run_until(has_ended, random_.between(Duration(0s), Duration(8s))) ||
        !world_.violation().empty())
      break;
    if (random_.chance(0.15))
      crash_leader();
    else if (editable && !is_edited && random_.chance(0.3))
      is_edited = edit_database(*editable);
  }
  return is_edited;
}

void Disturbances::crash_leader() {
  const SimNode* leader = world_.leader();
  if (!leader || !world_.violation().empty()) return;
  note_("the leader crashes");
  world_.crash(leader->index, SimWorld::Crash::kProcess);
  world_.run_for(random_.between(Duration(100ms), Duration(4s)));
  world_.restart(leader->index);
}

void Disturbances::crash_leader_after_stop(const StackFile::Entry& old) {
  (void)world_.run_until([&] { return !containers_.is_running(old) || results_.have_all_ended(); }, 1min);
  if (containers_.is_running(old) || results_.have_all_ended()) return;
  note_("the old task has just stopped");
  world_.run_for(random_.between(Duration(0s), Duration(1s)));
  crash_leader();
}

bool Disturbances::edit_database(Submission& submission) {
  StackFile::Entry& deployed = submission.file.services.at(ShopRole::kDatabase);
  const auto working = [this]() -> auto& { return results_.working.services.at(ShopRole::kDatabase); };
  // The database is the first step, which would overwrite an earlier write.
  const auto is_written = [&] { return submission.client->has_written_a_service(); };
  if (deployed.name != working().name || !world_.run_until(is_written, 1min)) return false;

  containers_.ignore_order();
  if (!submission.file.layout.data && random_.chance(0.7)) {
    note_("another writer scales");
    const uint64_t replicas = 3 - deployed.replicas;
    working().replicas = deployed.replicas = 1;  // The outcome may come before or after the write.
    user_.update_service(deployed.name, [&](ServiceSpec& spec) { spec.replicas = replicas; });
    working().replicas = deployed.replicas = replicas;
  } else {
    note_("another writer sets a variable");
    working().variable = deployed.variable = "DEBUG=" + std::to_string(random_.next());
    user_.update_service(deployed.name,
                         [&](ServiceSpec& spec) { spec.task.container.env = {deployed.variable}; });
  }
  return true;
}

}  // namespace panal::sim
