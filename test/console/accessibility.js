// Returns what is wrong with the page by the rules of WCAG 2.2 AA that a program can check.
(() => {
  const faults = [];
  for (const e of document.querySelectorAll("details")) e.open = true;
  const visible = (e) => e.checkVisibility({ visibilityProperty: true, opacityProperty: true });
  const shown = [...document.querySelectorAll("body *")].filter(visible);
  const say = (rule, e) => faults.push(`${rule}: ${e.outerHTML.slice(0, 120)}`);

  // 1.4.3: text has a contrast of 4.5 to what is behind it; 1.4.11: the edge of a field has 3.
  const rgba = (color) => color.match(/[\d.]+/g).map(Number);
  const luminance = (color) => {
    const [r, g, b] = color.map((v) => (v /= 255) <= 0.04045 ? v / 12.92 : ((v + 0.055) / 1.055) ** 2.4);
    return 0.2126 * r + 0.7152 * g + 0.0722 * b;
  };
  const behind = (e) => {
    for (; e; e = e.parentElement) {
      const color = rgba(getComputedStyle(e).backgroundColor);
      if (color[3] !== 0) return color;
    }
    return [255, 255, 255];
  };
  const contrast = (a, b) => {
    const [high, low] = [luminance(a.slice(0, 3)), luminance(b.slice(0, 3))].sort((x, y) => y - x);
    return (high + 0.05) / (low + 0.05);
  };
  for (const e of shown) {
    const hasText = [...e.childNodes].some((n) => n.nodeType === Node.TEXT_NODE && n.data.trim());
    if (hasText && contrast(rgba(getComputedStyle(e).color), behind(e)) < 4.5) say("contrast of text", e);
    if (e.matches("input:not([type=checkbox], [type=radio]), select, textarea") && contrast(rgba(getComputedStyle(e).borderTopColor), behind(e.parentElement)) < 3) say("contrast of a field", e);
  }

  // 4.1.2 and 3.3.2: whatever can be used has a name; 2.5.8: and is large enough for a finger.
  for (const e of shown.filter((e) => e.matches("a, button, summary, input, select, textarea"))) {
    const name = e.getAttribute("aria-label") || [...(e.labels || [])].map((l) => l.textContent).join("") || e.textContent;
    if (!name.trim()) say("no name", e);
    const box = e.getBoundingClientRect();
    const inText = e.matches("a:not(.button)") || e.matches("summary");
    if (!inText && Math.min(box.width, box.height) < 16) say("too small", e);
  }

  // 1.3.1 and 2.4: structure, and the ways around.
  if (!document.documentElement.lang) faults.push("the page has no language");
  if (!document.title) faults.push("the page has no title");
  if (document.querySelectorAll("h1").length !== 1) faults.push("the page has no first heading, or several");
  if (document.querySelectorAll("main").length !== 1) faults.push("the page has no main part, or several");
  const ids = [...document.querySelectorAll("[id]")].map((e) => e.id);
  if (new Set(ids).size < ids.length) faults.push("an id is used twice");
  for (const e of document.querySelectorAll("th")) if (!e.textContent.trim() && !e.querySelector("[aria-label]")) say("empty heading", e);
  for (const e of document.querySelectorAll("[tabindex]")) if (e.tabIndex > 0) say("another order for the keyboard", e);

  // 1.4.10: on a phone nothing is cut off.
  const root = document.documentElement;
  if (root.scrollWidth > root.clientWidth) faults.push(`the page is ${root.scrollWidth} wide, and the window ${root.clientWidth}`);
  return faults;
})()
