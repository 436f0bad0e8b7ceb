// The order that shows or applies the optimizer's proposals, or sets values by hand.
#include "actors/file_manager/order_steps.hpp"
#include "runtime/files/optimizer.hpp"
#include "runtime/observe/log.hpp"

namespace dunlin::files {

static void take_given(const BucketOrder& order, FileSettings& settings) {
  const auto& given = order.files();
  demand(given.patches() != 1 && given.patches() <= patches_max, "give 2 to 128 patches");
  demand(given.leaf_entries() != 1, "give at least 2 leaf entries");
  demand(given.congestion_threshold() != 1 && given.congestion_threshold() <= 128,
         "give a congestion threshold from 2 to 128");
  if (given.patches() != 0) settings.set_patches(given.patches());
  if (given.leaf_entries() != 0) settings.set_leaf_entries(given.leaf_entries());
  if (given.congestion_threshold() != 0)
    settings.set_congestion_threshold(given.congestion_threshold());
  keep_chosen(settings, given);
  if (order.automatic() != BucketOrder::UNCHANGED)
    settings.set_auto_tune(order.automatic() == BucketOrder::ON);
}

task<void> tune_bucket(cluster_client& cluster, v1::BucketRecord& bucket, const BucketOrder& order,
                       BucketReport& report) {
  auto settings = settings_of(bucket);
  take_given(order, settings);
  Query query;
  query.mutable_usage();
  const auto measured = co_await call(cluster, bucket.id(), query);
  auto proposed = settings;
  for (auto& one : optimize(proposed, measured.usage()))
    *report.add_proposals() = std::move(one);
  if (order.apply()) settings = proposed;
  if (order.only_plan() || settings.SerializeAsString() == settings_of(bucket).SerializeAsString())
    co_return;
  co_await store_settings(cluster, bucket, &settings);
  if (!order.apply()) co_return;
  for (const auto& one : report.proposals())
    log::info("files.tuned", {{"bucket", bucket.name()},
                              {"setting", one.setting()},
                              {"value", one.value()},
                              {"reason", one.reason()}});
  Command reset;
  reset.mutable_add_usage();
  co_await call(cluster, bucket.id(), reset);
}

}  // namespace dunlin::files
