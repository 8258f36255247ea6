#include "api/ui/node_query.h"

#include <algorithm>

#include "base/host_port.h"
#include "base/json.h"
#include "model/swarm_ports.h"
#include "node/swarm_node.h"

namespace panal {

static constexpr const char* kMethod = "/panal.Node/Look";
static constexpr Duration kPatience = 3s;
static constexpr size_t kAtOnce = 32;  // nodes

// ---- on their way

template <class A>
void fields(A& a, LookWish& w) {
  a.opt("usage", w.usage);
  a.opt("counted", w.counted);
  a.opt("images", w.images);
  a.opt("volumes", w.volumes);
}
template <class A>
void fields(A& a, TaskFigures& f) {
  a("container", f.container);
  a("cpu", f.cpu_ns);
  a("memory", f.memory_bytes);
  a("connections", f.connections);
  a.opt("answered", f.answered);
}
template <class A>
void fields(A& a, HeldImage& i) {
  a("id", i.id);
  a("names", i.names);
  a.opt("digests", i.digests);
  a("size", i.size_bytes);
  a("created", i.created);
}
template <class A>
void fields(A& a, HeldVolume& v) {
  a("name", v.name);
  a("driver", v.driver);
}
template <class A>
void fields(A& a, Look& l) {
  a("at", l.at_ns);
  a.opt("usage", l.usage);
  a.opt("images", l.images);
  a.opt("volumes", l.volumes);
}

// ---- on the node

/// Of tasks alone: other containers are none of the managers' business.
static std::vector<TaskFigures> figures_of(ApiParts& p, const LookWish& wish) {
  std::vector<TaskFigures> out;
  for (const auto& id : wish.usage) {
    const auto live = p.containers.find(id);
    if (!live || !(*live)->c.config.labels.contains("com.docker.swarm.task.id")) continue;
    const auto used = p.swarm->executor().usage(id);
    if (!used) continue;
    out.push_back({id, used->cpu_ns, used->memory_bytes, used->connections});
    if (std::ranges::find(wish.counted, id) != wish.counted.end())
      out.back().answered = p.swarm->executor().requests(id);
  }
  return out;
}

static HeldImage held_image(const Image& image) {
  HeldImage out{image.id, image.tags, {image.manifest_digest}, image.size_bytes};
  out.created = image.created_at.time_since_epoch() / 1s;
  if (!image.pushed_digest.empty()) out.digests.push_back(image.pushed_digest);
  for (const auto& name : image.repo_digests) out.digests.push_back(name.substr(name.find('@') + 1));
  return out;
}

static Look look_here(ApiParts& p, const LookWish& wish) {
  Look out{.at_ns = p.loop.now().time_since_epoch().count(), .usage = figures_of(p, wish)};
  if (wish.images)
    for (const auto& [id, image] : p.images.all())
      if (!image.hidden()) out.images.push_back(held_image(image));
  if (wish.volumes)
    for (const auto& [name, volume] : p.volumes.all())
      if (!volume.anonymous) out.volumes.push_back({name, volume.driver});
  return out;
}

void serve_looks(ApiParts& p) {
  const auto answer = [&p](Peer, std::string text) -> Task<Result<std::string>> {
    CO_TRY(const auto wish, from_text<LookWish>(text));
    co_return to_text(look_here(p, wish));
  };
  p.swarm->transport().serve(kMethod, {"manager"}, answer);
}

// ---- on the manager

namespace {

class Round {
 public:
  Round(ApiParts& parts, std::map<std::string, LookWish> wishes)
      : parts_(parts), wishes_(std::move(wishes)) {}

  Task<std::map<std::string, Look>> run() {
    Scope scope;
    next_ = wishes_.begin();
    for (size_t i = 0; i < std::min(kAtOnce, wishes_.size()); ++i) scope.spawn(ask_one_after_the_other());
    co_await scope.join();
    co_return std::move(looks_);
  }

 private:
  Task<void> ask_one_after_the_other() {
    while (next_ != wishes_.end()) {
      const auto& [node_id, wish] = *next_++;
      auto seen = co_await ask(node_id, wish);
      if (seen) looks_[node_id] = std::move(*seen);
    }
  }

  Task<Result<Look>> ask(const std::string& node_id, const LookWish& wish) {
    if (node_id == parts_.swarm->node_id()) co_return look_here(parts_, wish);
    const ManagerPtr manager = parts_.swarm->manager();
    const Node* node = manager ? manager->store().node(node_id) : nullptr;
    if (!node) co_return fail(Code::kNotFound, "no such node");
    const std::string address = HostPort{node->address, kPeerPort}.text();
    CO_TRY(const std::string seen,
           co_await parts_.swarm->transport().call(address, kMethod, to_text(wish), kPatience));
    co_return from_text<Look>(seen);
  }

  ApiParts& parts_;
  const std::map<std::string, LookWish> wishes_;
  std::map<std::string, LookWish>::const_iterator next_;
  std::map<std::string, Look> looks_;
};

}  // namespace

Task<std::map<std::string, Look>> look_at_nodes(ApiParts& parts, std::map<std::string, LookWish> wishes) {
  Round round(parts, std::move(wishes));
  co_return co_await round.run();
}

std::map<std::string, LookWish> wish_of_all(ApiParts& parts, const LookWish& wish) {
  std::map<std::string, LookWish> out = {{parts.swarm->node_id(), wish}};
  if (const ManagerPtr manager = parts.swarm->manager())
    for (const auto& [id, node] : manager->store().nodes)
      if (node.state == NodeState::kReady) out[id] = wish;
  return out;
}

}  // namespace panal
