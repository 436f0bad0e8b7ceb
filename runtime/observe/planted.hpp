/// PLANTED BUGS: deliberate mistakes that the checkers of the simulation must catch (U4). They
/// exist only in test builds made with -DDUNLIN_PLANTED=ON, where DUNLIN_BUG names the one that is
/// on; in every other build planted() is the constant false and the mistake is not in the binary.
///
/// A new bug is named where it stands, and needs no entry in this file:
///
///   if (kept && !planted<"lost_retry_dedupe">()) return *kept;
#pragma once

#include <cstdint>
#include <string_view>

#include "runtime/observe/planted_option.hpp"
#include "runtime/observe/reached.hpp"

namespace dunlin {

/// Do not add to this list, because a quarter of the program includes it.
enum class bug : std::uint8_t {
  none,
  old_term_commit_by_counting,
  answer_before_fsync,
  stale_read_after_leadership,
  wrong_snapshot_index,
  freed_page_still_referenced,
  fence_ignored,
  outbox_entry_skipped,
  tick_goes_back,
  seal_ignored,
  torn_log_tail_accepted,
  read_without_checksum,
  vote_forgotten,
  log_cut_by_late_append,
  read_before_own_entry,
  retry_with_new_stamp,
  page_acknowledged_before_sync,
  write_quorum_of_one,
  condition_checked_early,
  fence_trusts_look_up,
  served_unproven,
  update_ignored,
  older_value_installed,
  gap_not_noticed,
  fill_overtakes_invalidation,
  deleted_key_not_announced,
  no_from_a_cache,
  denied_by_a_cache,
  own_node_not_told,
  sampled_as_of_the_answer,
  overtaken_by_the_last_change,
  bucket_policy_kept_by_name,
  newcomer_votes,
  sweep_without_brake,
  page_cache_trusted,
  hung_leader_stays,
  range_taken_for_equal,
  unknown_command_skipped,
  leader_clock_trusted,
  bypass_lifts_a_hold,
  freed_part_still_counted,
  learner_counted,
  stray_freed_unseen,
  changed_row_not_carried,
  cut_not_announced,
  retry_follows_the_range,
  later_row_backed_up,
  page_freed_under_backup,
  rules_not_shared,
  closing_ignored,
  listing_ends_with_its_piece,
  page_moved_before_sync,
  history_without_pages,
  history_left_behind,
  former_ca_dropped_early,
  coming_taken_unfilled,
  former_token_refused,
  public_acl_not_ignored,
  acl_denied_by_a_cache,
  write_log_floor_ignored,
  truncation_not_logged,
  truncated_tail_kept,
  fold_drops_later_patches,
  directory_sorted_without_slash,
  rename_cycle_unchecked,
  lock_owner_without_client,
  former_node_not_fenced,
  slot_reply_forgotten,
  file_pages_not_named,
  lease_runs_without_leader,
  abort_not_stored,
  decision_forgotten_early,
  finish_without_intent,
  time_not_carried,
  reader_passes_intent,
  ancestors_not_locked,
  leaf_interval_unchecked,
  lent_pages_freed,
  sibling_fragment_copied,
  coded_quorum_of_k,
  empty_column_taken,
  fence_by_own_column,
  domain_only_preferred,
  relayout_from_unchecked,
  reservation_ignored,
  event_forgotten_untaken,
  events_of_key_concurrent,
  events_left_behind,
  event_cursor_kept,
  late_shipment_taken,
  changed_row_counted_as_shipped,
  removal_shipped_first,
  pending_left_behind,
  piece_not_paused,
  files_shipped_without_cut,
  restart_not_held,
  standby_not_awaited,
  root_crosses_accounts,
  own_allow_suffices,
  usage_retried_as_new,
  forwarded_counted_twice,
  pool_brake_ignored,
};

#ifdef DUNLIN_PLANTED
bool planted(bug which);

/// Registers its name before main, so that a misspelt DUNLIN_BUG can be refused.
class named_bug {
public:
  explicit named_bug(std::string_view name);
  bool is_on() const;

private:
  std::string_view name_;
};

template <place_name Name>
inline const named_bug bug_named{Name.text};

template <place_name Name>
bool planted() {
  return bug_named<Name>.is_on();
}
#else
constexpr bool planted(bug) { return false; }

template <place_name>
consteval bool planted() {
  return false;
}
#endif

}  // namespace dunlin
