// Prints the faults that cut links, for tests/unit/web/test_reducer.py.
import { PARTITION_FAULTS } from "../../../web/log/partitions.js";

process.stdout.write(JSON.stringify([...PARTITION_FAULTS]));
