// The charts of the Cluster tab.

const rate = (value) => number(value, value < 10 ? 1 : 0);

/** `least` is the smallest top of the axis, so that noise does not look like a peak. A chart with `isTotal` has one
    line for the cluster, and the others one for each member. */
const CHARTS = [
  { title: "Total writes per second", field: "writes", least: 10, format: rate, isTotal: true },
  { title: "Failed requests per second", field: "failures", least: 1, format: rate },
  { title: "Client writes per second", field: "writes", least: 10, format: rate },
  { title: "Client reads per second", field: "reads", least: 10, format: rate },
  { title: "Request p99", field: "request_p99", least: 0.01, format: milliseconds },
  { title: "Fsync p99", field: "sync_p99", least: 0.01, format: milliseconds },
  { title: "Lag, in unapplied entries", field: "lag", least: 100, format: number },
  { title: "CPU, % of a core", field: "cpu", least: 0.1, format: (cores) => `${rate(100 * cores)} %` },
  { title: "Memory", field: "memory", least: 2 ** 20, format: bytes },
  { title: "Client connections", field: "connections", least: 10, format: number },
];
const LINE_STYLES = 6;

const clockTime = (time) => new Date(time).toISOString().slice(11, 19);
const seriesOf = ({ isTotal }, { series, total }) =>
  (isTotal ? [{ name: "total", index: null, samples: total }] : series);

/** The charts share a period and a cursor. Their plots are never replaced, so that they keep the focus. */
class Charts {
  constructor() {
    this.seconds = CHARTED_SECONDS.at(-1);
    /** The time whose values are shown; null for the latest. */
    this.cursor = null;
    this.shown = null;
    this.figures = CHARTS.map((chart) => this.figure(chart));
    this.buttons = CHARTED_SECONDS.map((seconds) =>
      el("button", { class: "button", onclick: () => this.choose(seconds) }, period(seconds)));
    this.note = noteElement();
    this.story = el("div", {}, el("div", {}));
    this.grid = el("div", { class: "charts" }, this.figures.map((figure) => figure.element));
    this.element = el("section", { id: "timeline" },
      el("div", { class: "tools" }, el("h2", {}, "Timeline", soft("UTC")), this.buttons),
      this.note, this.story, this.grid);
    this.draw();
  }

  figure(chart) {
    const point = ({ clientX }) => {
      const { left, width } = plot.getBoundingClientRect();
      this.point(this.shown.start + ((clientX - left) / width) * (this.shown.end - this.shown.start));
    };
    const plot = el("div", {
      class: "plot", role: "slider", tabindex: 0, "aria-label": chart.title,
      onpointerdown: point, onpointermove: point,
      // A finger leaves when it is lifted, and its values must stay.
      onpointerleave: ({ pointerType }) => pointerType === "mouse" && this.point(null),
      onblur: () => this.point(null),
      onkeydown: (event) => this.step(event),
    });
    const moment = soft();
    const legend = el("ul", { class: "legend" });
    const element = el("figure", { "data-field": chart.isTotal ? "total" : chart.field },
      el("figcaption", {}, chart.title, moment), plot, legend);
    return { chart, element, plot, moment, legend, cursor: svg("line", { class: "cursor", y2: "100%" }) };
  }

  async refresh() {
    if (await readTimeline()) this.draw();
  }

  choose(seconds) {
    this.seconds = seconds;
    this.draw();
  }

  draw() {
    const { failure, end } = timeline;
    showNote(this.note, failure ? explain(failure) : "", failure);
    this.buttons.forEach((button, index) =>
      button.setAttribute("aria-pressed", CHARTED_SECONDS[index] === this.seconds));
    this.grid.hidden = end === null;
    if (end === null) return;
    this.shown = timelineWindow(this.seconds);
    for (const { chart, plot, cursor } of this.figures) plot.replaceChildren(plotOf(chart, this.shown, cursor));
    update(this.story.firstChild, el("div", {}, markList(this.shown), periodLegend(this.shown)));
    this.point(this.cursor);
  }

  step(event) {
    const { start, end, interval } = this.shown;
    const time = this.cursor ?? end;
    const target = {
      ArrowLeft: time - interval, ArrowRight: time + interval, PageDown: time - 60000, PageUp: time + 60000,
      Home: start, End: null, Escape: null,
    }[event.key];
    if (target === undefined || event.altKey || event.metaKey) return;
    event.preventDefault();
    this.point(target);
  }

  /** Moves the cursor, and shows the values at it. */
  point(cursor) {
    const { start, end, interval } = this.shown;
    const isLatest = cursor === null;
    const time = isLatest ? end : Math.round(Math.min(Math.max(cursor, start), end));
    this.cursor = isLatest ? null : time;
    const moment = [!isLatest && annotationAt(time, this.shown), clockTime(time)].filter(Boolean).join(", ");
    for (const figure of this.figures) {
      const { field, format } = figure.chart;
      const series = seriesOf(figure.chart, this.shown);
      // The total of an interval is known only at a member's next sample.
      const distance = interval * (isLatest ? (figure.chart.isTotal ? 3 : 2) : 1);
      const values = series
        .map(({ samples }) => nearest(samples, time, distance)?.[field])
        .map((value) => (value === undefined ? "no data" : told(value, format) || "none"));
      const spoken = series.map(({ name }, index) => `${visible(name)} ${values[index]}`);
      const x = percentOf(time, this.shown);
      figure.moment.textContent = moment;
      figure.legend.replaceChildren(...series.map((member, index) => legendItem(member, values[index])));
      dress(figure.cursor, { x1: x, x2: x, visibility: isLatest ? "hidden" : "visible" }, []);
      dress(figure.plot, {
        "aria-valuemin": start, "aria-valuemax": end, "aria-valuenow": time,
        "aria-valuetext": [moment, ...spoken].join(", "),
      }, []);
    }
  }
}

const shareOf = (time, { start, end }) => ((100 * (time - start)) / (end - start)).toFixed(2);
const percentOf = (time, shown) => `${shareOf(time, shown)}%`;

/** Each member has a dash pattern and a colour. When the patterns repeat, the colours shift. The total has no index. */
function lineStyle(index) {
  if (index === null) return "series total";
  return `series dash${index % LINE_STYLES} lane${(index + Math.floor(index / LINE_STYLES)) % LINE_STYLES}`;
}

function legendItem({ name, index }, value) {
  const swatch = svg("svg", { class: lineStyle(index), "aria-hidden": "true" }, svg("path", { d: "M0 4H24" }));
  return el("li", {}, swatch, soft(shown(name)), " ", el("span", { class: "phrase" }, value));
}

/** Positions are percentages, so the plot needs no redrawing when its width changes. */
function plotOf(chart, shown, cursor) {
  const { field, least, format } = chart;
  const series = seriesOf(chart, shown);
  const highest = (top, { samples }) => Math.max(top, ...samples.map((sample) => sample[field] ?? 0));
  // A level total would otherwise coincide with the top of the plot.
  const headroom = chart.isTotal ? 1.1 : 1;
  const top = axisTop(Math.max(least, headroom * series.reduce(highest, 0)), format === bytes);
  const position = (sample) => `${shareOf(sample.time, shown)} ${(100 - (100 * sample[field]) / top).toFixed(1)}`;
  const lines = series.map(({ name, index, samples }) => {
    const runs = runsOf(samples, field, shown.interval);
    const path = (isWanted) => runs.filter(isWanted).map((run) => `M${run.map(position).join("L")}h0`).join("");
    return svg("g", { class: lineStyle(index), "data-member": name },
      svg("path", { d: path((run) => run.length > 1) }),
      svg("path", { class: "dots", d: path((run) => run.length === 1) }));
  });
  const level = (share) => {
    const y = `${100 - 100 * share}%`;
    return [svg("line", { x2: "100%", y1: y, y2: y }), svg("text", { class: "value", x: -9, y }, format(top * share))];
  };
  return svg("svg", { "aria-hidden": "true" }, shadesOf(shown), [0, 0.5, 1].map(level), timeAxis(shown),
    markLines(shown), chart.isTotal && outageLabels(shown),
    svg("svg", { viewBox: "0 0 100 100", preserveAspectRatio: "none" }, lines), cursor);
}

/** The next round number whose half is round too. */
function axisTop(value, isBinary) {
  if (isBinary) return 2 ** Math.ceil(Math.log2(value));
  const unit = 10 ** Math.floor(Math.log10(value));
  return unit * ([1, 2, 4, 6].find((factor) => factor * unit >= value) ?? 10);
}

function timeAxis(shown) {
  const { start, end } = shown;
  const step = 1000 * ([15, 30, 60, 120, 300].find((seconds) => 4000 * seconds >= end - start) ?? 900);
  const ticks = [];
  for (let time = Math.ceil(start / step) * step; time <= end; time += step) {
    const x = percentOf(time, shown);
    // A label at the right edge would overflow the page.
    if (end - time < 0.08 * (end - start)) break;
    ticks.push(svg("line", { class: "tick", x1: x, x2: x, y1: "100%", y2: "106%" }),
      svg("text", { class: "time", x, y: "100%", dy: 17 }, clockTime(time).slice(0, step < 60000 ? 8 : 5)));
  }
  return ticks;
}
