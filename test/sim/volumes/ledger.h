// The ledger knows every row that a simulated database has acknowledged. Each row follows the one that was
// last in the volume when it was written, so the rows form a tree, and one row ID describes a volume's whole
// content.
#pragma once
#include <map>
#include <string>
#include <vector>

#include "model/cluster_volume.h"

namespace panal::volume_sim {

using RowId = size_t;
constexpr RowId kNoRows = 0;
// The content of a directory into which a changing volume was copied. No database can start on it.
constexpr RowId kTornRows = SIZE_MAX;

class Ledger {
 public:
  struct Row {
    RowId previous = kNoRows;
    size_t count = 0;  // of this row and all before it
    std::string volume_id;
    int node = 0;
    WallTime time;
    RowId partner = kNoRows;  // the row that the same transaction wrote to another volume
  };

  RowId append(RowId previous, std::string volume_id, int node, WallTime time) {
    rows_.push_back({previous, rows_[previous].count + 1, std::move(volume_id), node, time});
    return rows_.size() - 1;
  }
  void join(RowId row, RowId other) {
    rows_[row].partner = other;
    rows_[other].partner = row;
  }
  // Whether `other` has the part of every transaction of `content` that went to its volume.
  bool has_partners(RowId content, RowId other) const {
    while (content != kNoRows && rows_[content].partner == kNoRows) content = rows_[content].previous;
    return content == kNoRows || contains(other, rows_[content].partner);
  }
  const std::vector<Row>& rows() const { return rows_; }
  size_t count(RowId content) const { return content == kTornRows ? 0 : rows_[content].count; }
  bool contains(RowId content, RowId row) const {
    if (content == kTornRows) return false;
    while (content > row) content = rows_[content].previous;
    return content == row;
  }

  // The content of each snapshot, by volume ID.
  std::map<std::string, std::map<SnapshotId, RowId>> snapshots;

 private:
  std::vector<Row> rows_ = std::vector<Row>(1);
};

}  // namespace panal::volume_sim
