// Intervals and limits.

const SECONDS_BETWEEN_POLLS = 2;
const SECONDS_BETWEEN_REFRESHES = 2;
const SECONDS_BETWEEN_TIMELINE_READS = 5;
const SECONDS_BETWEEN_CLIENT_READS = 5;
/** The longest time between two reads of a lease's timer, or of a listing that no event reports. */
const SECONDS_BETWEEN_SLOW_READS = 10;
const ROWS = 100;
const ENTRIES = 50;
/** What is read of an entry before it is unfolded. */
const ENTRY_FIELDS = "index,output_heap,code,timestamp,data";
/** A conversation reads no further page once it has so many characters, and drops old entries beyond eight times that. */
const BATCH_CHARACTERS = 8e6;
/** The most characters of a text, and parts of a message, that are shown without a click. */
const SHOWN_CHARACTERS = 4000;
const SHOWN_PARTS = 30;
/** A message of up to this length is formatted and shown in full. */
const FORMATTED_CHARACTERS = 16000;
/** The most items that the API gives at once. */
const MOST_ROWS = 1000;
/** The most requests that are made to fill one page of a table. */
const MOST_REQUESTS = 50;
/** The most pages of leases that are searched for attached keys. */
const MOST_LEASE_REQUESTS = 10;
/** The most of a value that is shown, in bytes. */
const SHOWN_BYTES = 65536;
/** The most bytes that are read of an image, or of a value in a LangGraph checkpoint. */
const LARGE_BYTES = 8 * 2 ** 20;
/** The most logs that are listed to count a folder. */
const COUNTED_LOGS = 200;
/** The most encodings that are tried for a typed prefix. */
const MOST_PREFIX_PROBES = 6;
/** A search across conversations pauses after so many requests, or bytes of responses. */
const SEARCH_REQUESTS = 200;
const SEARCH_BYTES = 32 * 2 ** 20;
/** A job that has run or waited for longer is a problem. The alert rules have the same limits. */
const LONG_RUN_SECONDS = 900;
const LONG_WAIT_SECONDS = 300;
/** The most queues that the warning about jobs names. */
const WARNED_QUEUES = 3;
/** The rows that each table of the Jobs tab starts with. */
const FIRST_JOB_ROWS = 20;
/** The most queues, and running jobs, that are read to find the most urgent ones. */
const MOST_SORTED_ROWS = 10000;
/** The Jobs tab refreshes at each poll if that takes at most so many requests and bytes, and otherwise slowly. */
const CHEAP_REQUESTS = 10;
const CHEAP_BYTES = 2 ** 18;
/** The periods that the charts can show, the longest last. */
const CHARTED_SECONDS = [300, 900, 3600];
