// Lets the tests of a fake cluster give up the data of single replicas, as a user does.
#pragma once
#include "swarm/spec/local_volumes.h"
#include "swarm/testing/fake_cluster_test.h"

namespace panal::test {

// Settles while the swarm's label lets single replicas start without their data.
inline void settle_leaving_data(Cluster& cluster) {
  ClusterSettings next = cluster.store.cluster;
  next.labels[kVolumeAffinityLabel] = "preferred";
  cluster.put(Kind::kCluster, next);
  cluster.settle();
  next = cluster.store.cluster;
  next.labels.erase(kVolumeAffinityLabel);
  cluster.put(Kind::kCluster, next);
}

}  // namespace panal::test
