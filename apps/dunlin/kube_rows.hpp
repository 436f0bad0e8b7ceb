#pragma once

#define DUNLIN_KUBE_ROWS(ROW) ROW("Operate", add_kubernetes)
