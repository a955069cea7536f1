// Text, numbers and times for display.

/** Text with its invisible characters made visible, since names may hold anything, also what turns the reading
    direction. `kept` are characters to leave as they are. */
function visible(text, kept = "") {
  return text.replace(/[\p{Cc}\p{Cf}\p{Cs}\p{Zl}\p{Zp}]/gu, (character) => {
    return kept.includes(character) ? character : `\\u{${character.codePointAt(0).toString(16)}}`;
  });
}

/** Empty for a missing value, as from a member that is unreachable. */
const told = (value, format) => (value === null || value === undefined ? "" : format(value));

const number = (value, digits = 0) => value.toLocaleString("en", { maximumFractionDigits: digits });

const counted = (count, noun) => `${number(count)} ${noun}${count === 1 ? "" : "s"}`;

function bytes(count) {
  const units = ["B", "KiB", "MiB", "GiB", "TiB"];
  let unit = 0;
  for (; count >= 1024 && unit < units.length - 1; unit += 1) count /= 1024;
  return `${number(count, count < 10 ? 1 : 0)} ${units[unit]}`;
}

function duration(seconds) {
  if (seconds < 120) return `${Math.max(0, Math.floor(seconds))} s`;
  if (seconds < 7200) return `${Math.floor(seconds / 60)} min`;
  if (seconds < 172800) return `${Math.floor(seconds / 3600)} h`;
  return `${Math.floor(seconds / 86400)} days`;
}

/** An exact interval, in the largest unit that divides it. */
function period(seconds) {
  const units = [["d", 86400], ["h", 3600], ["min", 60], ["s", 1]];
  const [unit, length] = units.find(([, length]) => seconds % length === 0) ?? units.at(-1);
  return `${seconds / length} ${unit}`;
}

/** A time in its two largest units, rounded down, such as `41 min 52 s`. */
function preciseDuration(seconds) {
  const whole = Math.floor(seconds);
  if (whole < 60) return `${whole} s`;
  if (whole < 3600) return `${Math.floor(whole / 60)} min ${whole % 60} s`;
  if (whole < 86400) return `${Math.floor(whole / 3600)} h ${Math.floor(whole / 60) % 60} min`;
  return `${number(Math.floor(whole / 86400))} d ${Math.floor(whole / 3600) % 24} h`;
}

const milliseconds = (seconds) => `${number(seconds * 1000, seconds < 0.01 ? 1 : 0)} ms`;

/** The node's clock less this machine's, in milliseconds. */
let clockOffset = 0;

const secondsSince = (time) => (Date.now() + clockOffset - Date.parse(time)) / 1000;

/** How long ago something was; the exact time is its title. It goes on by itself. A `sign` of -1 counts down. */
function age(time, suffix = " ago", sign = 1) {
  const attributes = { datetime: time, title: time, "data-suffix": suffix, "data-sign": sign };
  return el("time", attributes, duration(sign * secondsSince(time)) + suffix);
}

function updateAges() {
  for (const time of document.querySelectorAll("time[data-suffix]")) {
    time.textContent = duration(time.dataset.sign * secondsSince(time.dateTime)) + time.dataset.suffix;
  }
}

/** A name of a client's, which may be written from right to left. */
const shown = (text) => el("bdi", {}, visible(text));
