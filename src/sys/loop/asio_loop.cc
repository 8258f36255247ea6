#include "sys/loop/asio_loop.h"

#include <algorithm>
#include <condition_variable>
#include <deque>
#include <mutex>
#include <thread>
#include <unordered_map>

#include "sys/loop/loop_context.h"

namespace panal {

struct ThreadPool {
  static constexpr size_t kKeptThreads = 4;  // Further ones end when they are idle.
  static constexpr Duration kIdleThreadLifetime = 10s;

  explicit ThreadPool(size_t max_threads) : max_threads(max_threads) {}
  const size_t max_threads;  // Threads are started on demand.
  std::mutex mutex;
  std::condition_variable wake;
  std::deque<std::function<void()>> jobs;
  bool stopping = false;
  size_t idle = 0;
  std::vector<std::thread> threads;

  void add(std::function<void()> job) {
    {
      std::lock_guard lock(mutex);
      jobs.push_back(std::move(job));
      if (threads.size() < max_threads && jobs.size() > idle) threads.emplace_back([this] { work(); });
    }
    wake.notify_one();
  }
  // Runs jobs on one thread. When the pool stops, it finishes the queued jobs before it returns.
  void work() {
    for (;;) {
      std::unique_lock lock(mutex);
      ++idle;
      const auto has_work = [this] { return stopping || !jobs.empty(); };
      while (!has_work() && threads.size() > kKeptThreads)
        if (!wake.wait_for(lock, kIdleThreadLifetime, has_work) && threads.size() > kKeptThreads)
          return retire();
      wake.wait(lock, has_work);
      --idle;
      if (jobs.empty()) return;
      auto job = std::move(jobs.front());
      jobs.pop_front();
      lock.unlock();
      job();
    }
  }
  // Removes the calling thread, which is idle and holds the mutex.
  void retire() {
    const auto self = std::ranges::find(threads, std::this_thread::get_id(), &std::thread::get_id);
    self->detach();
    threads.erase(self);
    --idle;
  }
  ~ThreadPool() {
    {
      std::lock_guard lock(mutex);
      stopping = true;
    }
    wake.notify_all();
    for (auto& t : threads) t.join();
  }
};

struct AsioLoop::State {
  LoopContext context;
  std::unordered_map<TimerId, std::unique_ptr<asio::steady_timer>> timers;
  TimerId next_timer = 1;
  // Most jobs wait for the disk or the kernel, so the sizes do not depend on the number of CPUs.
  ThreadPool quick{3}, slow{4}, remote{4}, raft_log{1};
  // A share that hangs keeps the threads that it has. Shares gives each only a few.
  ThreadPool share{256};
  ThreadPool& pool_for(Lane lane) {
    switch (lane) {
      case Lane::kQuick:
        return quick;
      case Lane::kLong:
        return slow;
      case Lane::kRemote:
        return remote;
      case Lane::kShare:
        return share;
      case Lane::kRaftLog:
        return raft_log;
    }
    CHECK(false);
  }
};

LoopContext& context_of(AsioLoop& loop) { return loop.state().context; }

AsioLoop::AsioLoop() : state_(std::make_unique<State>()) {}
AsioLoop::~AsioLoop() { state_->timers.clear(); }

void AsioLoop::run() {
  auto guard = asio::make_work_guard(state_->context.io);
  state_->context.io.run();
}
void AsioLoop::stop() { state_->context.io.stop(); }

MonoTime AsioLoop::now() const {
  return std::chrono::time_point_cast<Duration>(std::chrono::steady_clock::now());
}
WallTime AsioLoop::wall_now() const {
  return std::chrono::time_point_cast<Duration>(std::chrono::system_clock::now());
}
void AsioLoop::post(std::function<void()> fn) { asio::post(state_->context.io, std::move(fn)); }

TimerId AsioLoop::call_at(MonoTime when, std::function<void()> fn) {
  const TimerId id = state_->next_timer++;
  auto timer = std::make_unique<asio::steady_timer>(state_->context.io, when);
  timer->async_wait([this, id, fn = std::move(fn)](const boost::system::error_code& error) {
    // A timer that is cancelled after it has expired still completes without an error.
    if (error || !state_->timers.contains(id)) return;
    state_->timers.erase(id);
    fn();
  });
  state_->timers.emplace(id, std::move(timer));
  return id;
}

void AsioLoop::cancel(TimerId timer) { state_->timers.erase(timer); }

// The work guard keeps the io_context from running out of work while the job is in the pool.
void AsioLoop::offload(std::function<void()> work, std::function<void()> done, Lane lane) {
  state_->pool_for(lane).add([this, work = std::move(work), done = std::move(done),
                              guard = asio::make_work_guard(state_->context.io)]() mutable {
    work();
    asio::post(state_->context.io, std::move(done));
  });
}

}  // namespace panal
