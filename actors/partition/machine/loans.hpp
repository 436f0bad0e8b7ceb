/// LOANS: pages of an object or upload that a file uses without a copy (docs/decisions/0046). Pages
/// name their item for ever, so the loan lies under that item's key, where the sweeper asks.
#pragma once

#include "actors/partition/machine/context.hpp"
#include "messages/dunlin/v1/partition.pb.h"

#include <set>

namespace dunlin::machine {

/// The payload of a row is a PageRun.
inline constexpr table loan_table{30};

/// These rows stand for pages in external stores, so they stay when their bucket is deleted.
inline constexpr table reservation_table{31};

std::string loan_suffix(const v1::Item& item, const v1::PageRun& run, std::uint64_t borrower);

v1::Layout lent_pages(const context& at, const v1::Item& item);
/// Also counts the loans to copies (shares.hpp).
bool is_lent(const context& at, const v1::Item& item, const v1::PageRun& run);

/// Returns the layouts that the item's own rows refer to. It is defined in garbage.cpp.
std::vector<v1::Layout> referenced(const context& at, const v1::Item& item);
/// Returns the first pages of the runs that the object or the parts themselves still name.
std::set<std::string> own_runs(const context& at, const v1::Item& item);

/// The last loan of a run leaves it as garbage, unless the item still names it.
void end_loan(context& at, const std::string& bucket_id, const std::string& key,
              const std::string& suffix, bool is_still_named);

/// Returns whether a conversion into a file bucket rules out this work on objects.
bool meets_conversion(const context& at, const v1::Command& command);
bool meets_conversion(const context& at, const v1::PartitionQuery& query,
                      const v1::QueryReply& reply);

}  // namespace dunlin::machine
