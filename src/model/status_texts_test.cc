#include "model/status_texts.h"

#include <doctest/doctest.h>

#include "model/cluster_json.h"

namespace panal {

static TaskStatus decode_older_status(const char* state, const char* message, const char* error) {
  return from_json<TaskStatus>(JsonObject{{"State", state}, {"Message", message}, {"Error", error}}).value();
}

TEST_CASE("status texts: a task of an older release gets its wait reason") {
  const auto reason = [](const char* state, const char* error) {
    return std::string(name_of(decode_older_status(state, "", error).wait_reason));
  };
  CHECK(reason("new", "no free address on network small") == "address");
  CHECK(reason("new", "network front not found") == "network");
  CHECK(reason("pending", "") == "none");
  CHECK(reason("pending", "no suitable node") == "no-node");
  CHECK(reason("pending", "no suitable node: 1 node has x in use (device already in use on 1 node)") ==
        "device");
  CHECK(reason("pending", "waiting for the previous task to stop on a") == "previous-task");
  CHECK(reason("pending", "waiting for a, which has volume db but is down") == "volume");
  CHECK(reason("pending", "creating volume db on a") == "volume");
  CHECK(reason("preparing", "waiting for volume db: it is being moved to another node") == "volume");
  CHECK(reason("shutdown", "no suitable node") == "none");
  const TaskStatus ready = decode_older_status("ready", "waiting for another task to release a device", "");
  CHECK((ready.wait_reason == WaitReason::kDevice));
}

TEST_CASE("status texts: a task of an older release gets its failure cause") {
  const auto cause = [](const char* message, const char* error) {
    return std::string(name_of(decode_older_status("failed", message, error).failure_cause));
  };
  CHECK(cause("started", "task: non-zero exit (1)") == "none");
  CHECK(cause("started", "task: non-zero exit (137): out of memory") == "out-of-memory");
  CHECK(cause("started", "task: non-zero exit (143): dockerexec: unhealthy container") == "unhealthy");
  CHECK(cause("started", "task: the container was restarted manually") == "restarted");
  CHECK(cause("starting", "starting container failed: out of memory") == "start-failed");
  CHECK(cause("preparing", "the container is gone; waiting for volume db") == "other");
}

TEST_CASE("status texts: a stored type wins over the text, and an unknown one is kept as other") {
  for (const WaitReason reason : {WaitReason::kNone, WaitReason::kVolume}) {
    const TaskStatus status{.state = TaskState::kPending, .error = "no suitable node", .wait_reason = reason};
    CHECK((decode_json<TaskStatus>(encode_json(status)).value() == status));
  }
  const TaskStatus later =
      decode_json<TaskStatus>(R"({"WaitReason":"later","FailureCause":"later"})").value();
  CHECK((later.wait_reason == WaitReason::kOther && later.failure_cause == FailureCause::kOther));
  CHECK(!encode_json(TaskStatus{}).contains("WaitReason"));
}

TEST_CASE("status texts: an update of an older release gets its wait, which can be replaced") {
  UpdateStatus update =
      decode_json<UpdateStatus>(
          R"({"State":"rollback_started","Message":"update rolled back: x; waiting: no suitable node"})")
          .value();
  CHECK((update.wait == Wait{WaitReason::kNoNode, "no suitable node"}));
  CHECK(update.is_obstacle_rollback);

  set_update_wait(update, {WaitReason::kImage, "No such image"});
  CHECK(update.message == "update rolled back: x; waiting: No such image");
  CHECK((update.wait == derive_wait(update)));
  set_update_wait(update, {});
  CHECK(update.message == "update rolled back: x");
}

TEST_CASE("status texts: a node of an older release gets its cause") {
  const auto cause = [](const char* message) {
    return from_json<Node>(JsonObject{{"State", "down"}, {"Message", message}}).value().down_cause;
  };
  CHECK((cause("left the swarm") == DownCause::kLeftSwarm));
  CHECK((cause("restored from a backup") == DownCause::kFormerManager));
  CHECK((cause("heartbeat failure") == DownCause::kNone));
}

}  // namespace panal
