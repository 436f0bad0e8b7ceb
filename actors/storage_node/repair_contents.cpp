// The part of repair that finds copies which pass their own checksums but differ from each other.
// It only reports them: repair may have spread the wrong copy, so a majority proves nothing.
#include "actors/storage_node/repair_turns.hpp"
#include "messages/page_id.hpp"
#include "runtime/ask.hpp"
#include "runtime/observe/log.hpp"

#include <algorithm>

namespace dunlin::repairing {

namespace {

/// What exceeds these is found by the next round of the scrub.
constexpr std::size_t differing_max = 100, hashes_asked_max = 256;

/// Empty: this node is not of the set, or alone in it.
node_id next_in_set(const repair_state& state, std::uint32_t replica_set) {
  const auto set = state.sets.find(replica_set);
  if (set == state.sets.end() || set->second.size() < 2) return {};
  const auto& nodes = set->second;
  const auto own = std::ranges::find(nodes, state.options.self);
  if (own == nodes.end()) return {};
  return std::next(own) == nodes.end() ? nodes.front() : *std::next(own);
}

void note_differing(self_pointer self, const checked_page& own, const node_id& peer) {
  auto& state = self->state;
  if (state.differing.size() >= differing_max || !state.differing.emplace(own.page, own).second)
    return;
  const auto report = [page = page_text(own.page), peer](const std::string& key) {
    log::error("storage_node.copies_differ", {{"page", page}, {"peer", peer}, {"key", key}});
  };
  ask(
      self, state.reader, state.options.page_timeout, read_page{own.page, 0, 1},
      [report](const extents::page_range& read) { report(read.item.key); },
      [report](const caf::error&) { report(""); });
}

}  // namespace

void compare_content(self_pointer self, const checked_page& own) {
  auto& state = self->state;
  const auto name = next_in_set(state, own.replica_set);
  const auto peer = name.empty() ? storage_node_actor{} : state.options.storage_at(name);
  if (!peer) return void(state.differing.erase(own.page));
  if (state.hashes_asked >= hashes_asked_max) return;
  v1::ListPages question;
  question.set_hash_of(own.page);
  question.set_items_max(1);  // an earlier release lists pages instead
  ++state.hashes_asked;
  ask(
      self, peer, state.options.page_timeout, std::move(question),
      [self, own, name](const v1::ListPagesReply& reply) {
        --self->state.hashes_asked;
        if (reply.sha256().empty() || reply.sha256() == own.sha256)
          self->state.differing.erase(own.page);
        else
          note_differing(self, own, name);
      },
      [self](const caf::error&) { --self->state.hashes_asked; });
}

void review_differing(self_pointer self) {
  const auto& state = self->state;
  if (!state.options.board) return;
  if (state.differing.empty()) return state.options.board->withdraw("differing copies");
  state.options.board->post("differing copies", notices::weight::trouble,
                            "copies of pages differ between nodes: see storage_node.copies_differ "
                            "in the log, and write those objects again");
  compare_content(self, checked_page{state.differing.begin()->second});
}

}  // namespace dunlin::repairing
