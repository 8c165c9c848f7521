// The page is complete without this; it only brings what has changed. What arrives is HTML that the board has escaped.
const [stale, fleet] = document.body.children;
let feed, timer, heard = new Date();

// What has not changed stays in place, and with it the selection, the scroll position and the live regions.
function patch(old, next) {
  if (!old.cloneNode().isEqualNode(next.cloneNode())) old.replaceWith(next);
  else if (old.childNodes.length !== next.childNodes.length) old.replaceChildren(...next.childNodes);
  else [...next.childNodes].forEach((child, i) => patch(old.childNodes[i], child));
}

// The data is current only while the board keeps saying so. A stream that has been silent or refused is opened again.
function mark(current) {
  const { title, source = "the board" } = fleet.querySelector("h1").dataset;
  if (current) [heard, document.title] = [new Date(), title];
  else if (stale.hidden) stale.firstChild.textContent = document.title = `No contact with ${source} since ${heard.toLocaleString()}`;
  stale.hidden = current;
  clearTimeout(timer);
  timer = setTimeout(() => { mark(false); listen(); }, 8000);
}

function listen() {
  feed?.close();
  feed = new EventSource("live");
  feed.onerror = () => mark(false);
  feed.addEventListener("unchanged", () => mark(true));
  feed.onmessage = ({ data }) => {
    const next = Object.assign(fleet.cloneNode(), { innerHTML: data }), focused = document.activeElement.closest("details")?.id;
    for (const tile of next.querySelectorAll("details")) tile.open = document.getElementById(tile.id)?.open;
    patch(fleet, next);
    if (document.activeElement === document.body) document.getElementById(focused)?.firstElementChild.focus({ preventScroll: true });
    mark(true);
  };
}

mark(true);
listen();
