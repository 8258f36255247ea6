#include "queue.h"

#include <algorithm>
#include <ctime>
#include <sstream>

namespace pipeline {
namespace {

const std::string kHeartbeatTtlSeconds = std::to_string(kHeartbeatTimeoutSeconds);
const std::string kExpirySeconds = "3600";  // for data that is never fetched
const std::string kMaxAttempts = "3";

// Completes a task. A task that the sender has requeued is counted once, but each completion is reported.
// ARGV: worker, task, batch, ID, worker@node, outcome ("good", "bad" or "gone"), result or reason, maximum
// attempts, expiry in seconds.
const std::string kCompleteScript = R"(
  if redis.call('LREM', 'doing:' .. ARGV[1], 1, ARGV[2]) == 0 then return 0 end
  if ARGV[6] == 'gone' then return redis.call('RPUSH', 'done:' .. ARGV[3], ARGV[4] .. ' ' .. ARGV[5] .. ' ' .. ARGV[7]) end
  if ARGV[6] == 'bad' and redis.call('HINCRBY', 'tries:' .. ARGV[3], ARGV[4], 1) < tonumber(ARGV[8]) then
    redis.call('EXPIRE', 'tries:' .. ARGV[3], ARGV[9])
    return redis.call('LPUSH', 'tasks', ARGV[2])
  end
  local said = ARGV[4] .. ' ' .. ARGV[5]
  local is_first = redis.call('HSETNX', 'ended:' .. ARGV[3], ARGV[4], '') == 1
  if ARGV[6] == 'good' then
    redis.call('SET', 'result:' .. ARGV[3] .. ':' .. ARGV[4], ARGV[7], 'EX', ARGV[9])
    if is_first then
      redis.call('INCR', 'done')
      redis.call('HINCRBY', 'count', ARGV[1], 1)
    end
  else
    said = said .. ' ' .. ARGV[7]
    if is_first then
      redis.call('LPUSH', 'failed', ARGV[4] .. ': ' .. ARGV[7])
      redis.call('LTRIM', 'failed', 0, 999)
      redis.call('INCR', 'failures')
    end
  end
  redis.call('RPUSH', 'done:' .. ARGV[3], said)
  for _, name in ipairs({'done:', 'ended:'}) do redis.call('EXPIRE', name .. ARGV[3], ARGV[9]) end
  return 1
)";

// Requeues the tasks of a dead worker. A task that keeps crashing workers eventually fails.
// ARGV: worker, maximum attempts.
const std::string kRequeueScript = R"(
  if redis.call('EXISTS', 'alive:' .. ARGV[1]) == 1 then return 0 end
  local count = 0
  while true do
    local task = redis.call('RPOP', 'doing:' .. ARGV[1])
    if not task then break end
    local batch, id = task:match('^(%S+) (%S+)')
    if redis.call('HINCRBY', 'deaths:' .. batch, id, 1) < 2 * tonumber(ARGV[2]) then
      redis.call('RPUSH', 'tasks', task)
    else
      redis.call('LPUSH', 'failed', id .. ': every worker that had it died')
      redis.call('INCR', 'failures')
      redis.call('RPUSH', 'done:' .. batch, id .. ' - every worker that had it died')
    end
    redis.call('EXPIRE', 'deaths:' .. batch, 3600)
    count = count + 1
  end
  redis.call('INCRBY', 'rescued', count)
  redis.call('HDEL', 'workers', ARGV[1])
  return count
)";

std::string encode_task(const Task& task) {
  return task.batch + " " + task.id + " " + task.filter + " " + task.picture;
}

std::optional<Task> decode_task(const std::string& text) {
  std::istringstream fields(text);
  Task out;
  if (fields >> out.batch >> out.id >> out.filter >> out.picture) return out;
  return std::nullopt;
}

std::string picture_key(const Task& task) { return "picture:" + task.batch + ":" + task.picture; }

}  // namespace

void Queue::add_picture(const Task& task, const std::string& bytes) {
  redis_.command({"SET", picture_key(task), bytes, "EX", kExpirySeconds});
}
bool Queue::has_picture(const Task& task) { return redis_.number({"EXISTS", picture_key(task)}) == 1; }
void Queue::remove_picture(const Task& task) { redis_.command({"DEL", picture_key(task)}); }
std::string Queue::picture(const Task& task) { return redis_.text({"GET", picture_key(task)}); }

void Queue::add(const Task& task) { redis_.command({"LPUSH", prefix_ + "tasks", encode_task(task)}); }

std::optional<Completion> Queue::next_completion(const std::string& batch) {
  const std::vector<std::string> found = redis_.list({"BLPOP", "done:" + batch, "1"});
  if (found.size() != 2) return std::nullopt;
  std::istringstream fields(found[1]);
  Completion out;
  fields >> out.id >> out.worker >> std::ws;
  std::getline(fields, out.error, '\0');
  return out;
}

std::string Queue::take_result(const std::string& batch, const std::string& id) {
  const std::string key = "result:" + batch + ":" + id;
  std::string out = redis_.text({"GET", key});
  redis_.command({"DEL", key});
  return out;
}

std::optional<Task> Queue::claim_task(const std::string& worker) {
  // First resume a task that was left by a lost response or by a previous run of this worker.
  std::string text = redis_.text({"LINDEX", "doing:" + worker, "-1"});
  if (text.empty()) text = redis_.text({"BLMOVE", "tasks", "doing:" + worker, "RIGHT", "LEFT", "1"});
  if (text.empty()) return std::nullopt;
  const std::optional<Task> task = decode_task(text);
  if (!task) redis_.command({"LREM", "doing:" + worker, "1", text});
  return task;
}

void Queue::complete(const std::string& worker, const std::string& node, const Task& task,
                     const std::string& outcome, const std::string& text) {
  redis_.command({"EVAL", kCompleteScript, "0", worker, encode_task(task), task.batch, task.id,
                  worker + "@" + node, outcome, text, kMaxAttempts, kExpirySeconds});
}
void Queue::finish(const std::string& worker, const std::string& node, const Task& task,
                   const std::string& result) {
  complete(worker, node, task, "good", result);
}
void Queue::fail(const std::string& worker, const std::string& node, const Task& task,
                 const std::string& reason) {
  complete(worker, node, task, reason == kPictureMissing ? "gone" : "bad", reason);
}

void Queue::send_heartbeat(const std::string& worker, const std::string& node) {
  redis_.command({"SET", "alive:" + worker, "", "EX", kHeartbeatTtlSeconds});
  redis_.command({"HSET", "workers", worker, std::to_string(std::time(nullptr)) + " " + node});
}
void Queue::deregister(const std::string& worker) {
  redis_.command({"DEL", "alive:" + worker});
  redis_.command({"EVAL", kRequeueScript, "0", worker, kMaxAttempts});
}
bool Queue::is_alive(const std::string& worker) { return redis_.number({"EXISTS", "alive:" + worker}) == 1; }

void Queue::requeue_from_dead_workers() {
  for (const std::string& worker : redis_.list({"HKEYS", "workers"}))
    redis_.command({"EVAL", kRequeueScript, "0", worker, kMaxAttempts});
}

QueueState Queue::state() {
  QueueState out;
  out.queued = redis_.number({"LLEN", prefix_ + "tasks"});
  out.done = redis_.number({"GET", "done"});
  out.failed = redis_.number({"GET", "failures"});
  out.requeued = redis_.number({"GET", "rescued"});
  out.failures = redis_.list({"LRANGE", "failed", "0", "4"});
  for (const std::string& name : redis_.list({"HKEYS", "workers"})) {
    WorkerState worker;
    worker.name = name;
    long long last_heartbeat = 0;
    std::istringstream(redis_.text({"HGET", "workers", name})) >> last_heartbeat >> worker.node;
    worker.seconds_since_heartbeat =
        std::max(0LL, static_cast<long long>(std::time(nullptr)) - last_heartbeat);
    worker.running = redis_.number({"LLEN", "doing:" + name});
    worker.done = redis_.number({"HGET", "count", name});
    out.running += worker.running;
    out.workers.push_back(worker);
  }
  std::ranges::sort(out.workers, {}, &WorkerState::name);
  return out;
}

}  // namespace pipeline
