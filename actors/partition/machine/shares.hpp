/// SHARES: pages that copies of an object use together (docs/decisions/0100). A row under the
/// lender's key keeps each borrowed run alive. Internal to the machine.
#pragma once

#include "actors/partition/machine/context.hpp"
#include "messages/dunlin/v1/partition.pb.h"

namespace dunlin::machine {

/// By item, replica set, last page and loan. The payload is a PageRun. The rows stay when their
/// bucket is sealed, because another of its partitions may still have the borrower.
inline constexpr table share_table{54};

/// Returns the item's lent runs that may share pages with the range, in order.
v1::Layout shared_pages(const context& at, const v1::Item& item, const v1::GetObject::Pages& range);
v1::Layout shared_pages(const context& at, const v1::Item& item, const v1::PageRun& run);
v1::Layout shared_pages_of_upload(const context& at, const v1::Item& upload);

/// Returns the source's parts with their lenders, or only the part that it names. An object without
/// parts counts as part 0. Empty: the source has changed, or this partition cannot lend its pages.
std::vector<v1::PartRecord> lendable_parts(const context& at, const std::string& bucket_id,
                                           const v1::CopySource& source);
/// Prepares a loan of the holder's pages. Returns whether this partition can lend them.
bool name_lender(const context& at, const v1::Item& holder, v1::Layout& pages);
/// Stores a prepared loan, and gives it its number.
void borrow(context& at, v1::Layout& pages);

/// Ends the first loans, and returns how many. A run that nothing names any more becomes garbage.
std::uint32_t end_shares(context& at, const google::protobuf::RepeatedPtrField<v1::Layout>& debts);

}  // namespace dunlin::machine
