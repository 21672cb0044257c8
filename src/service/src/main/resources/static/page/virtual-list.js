// A virtualized list of links: only the visible rows are in the DOM. One row is in the tab order, and the arrow keys move between rows.

import { h, render } from './dom.js';

const OVERSCAN = 12;

export class VirtualList {
  #items = [];
  #row;
  #reachedEnd;
  #active = 0;
  #frame = 0;

  /**
   * @param label the list's accessible name
   * @param row renders an item, which must have an id, as a link or as a checkbox and a link
   * @param reachedEnd is called when the last rows come into view
   */
  constructor(label, row, reachedEnd, signal) {
    this.#row = row;
    this.#reachedEnd = reachedEnd;
    this.element = h('div', { class: 'rows', role: 'list', 'aria-label': label });
    this.element.onkeydown = event => this.#key(event);
    this.element.addEventListener('focusin', event => this.#focused(event));
    addEventListener('scroll', () => this.draw(), { passive: true, signal });
    addEventListener('resize', () => this.draw(), { signal });
  }

  get items() {
    return this.#items;
  }

  set items(items) {
    const active = this.#items[this.#active]?.id;
    this.#items = items;
    this.#active = Math.max(
      0,
      items.findIndex(item => item.id === active),
    );
    this.draw();
  }

  /** Schedules a redraw for the next animation frame. Repeated calls are coalesced. */
  draw() {
    this.#frame ||= requestAnimationFrame(() => {
      this.#frame = 0;
      this.drawNow();
    });
  }

  drawNow() {
    const height = this.#height();
    const top = this.element.getBoundingClientRect().top;
    const first = Math.max(0, Math.floor(-top / height) - OVERSCAN);
    const last = Math.min(this.#items.length, Math.ceil((innerHeight - top) / height) + OVERSCAN);
    const places = new Set();
    for (let place = first; place < last; place++) {
      places.add(place);
    }
    if (this.#items.length) {
      places.add(this.#active);
    }
    this.element.style.height = `${this.#items.length * height}px`;
    render(
      this.element,
      [...places].sort((one, other) => one - other).map(place => this.#listItem(place, height)),
    );
    if (last === this.#items.length) {
      this.#reachedEnd();
    }
  }

  #listItem(place, height) {
    const controls = [this.#row(this.#items[place])].flat();
    controls.forEach(control => control.setAttribute('tabindex', place === this.#active ? 0 : -1));
    return h(
      'div',
      {
        role: 'listitem',
        'data-key': this.#items[place].id,
        'data-place': place,
        'aria-posinset': place + 1,
        'aria-setsize': this.#items.length,
        style: { transform: `translateY(${place * height}px)` },
      },
      controls,
    );
  }

  /** Reads the row height from CSS, because rows are taller on phones. */
  #height() {
    return parseFloat(getComputedStyle(this.element).getPropertyValue('--row')) || 40;
  }

  #focused(event) {
    const place = event.target.closest('[data-place]')?.dataset.place;
    if (place !== undefined && Number(place) !== this.#active) {
      this.#active = Number(place);
      this.draw();
    }
  }

  #key(event) {
    const page = Math.floor(innerHeight / this.#height()) - 2;
    const steps = { ArrowDown: 1, ArrowUp: -1, PageDown: page, PageUp: -page, Home: -Infinity, End: Infinity };
    const step = steps[event.key];
    if (!step || event.ctrlKey || event.altKey || event.metaKey || !this.#items.length) {
      return;
    }
    event.preventDefault();
    this.#active = Math.min(this.#items.length - 1, Math.max(0, this.#active + step));
    const height = this.#height();
    const top = this.element.getBoundingClientRect().top + this.#active * height;
    const bottom = innerHeight - height * 2;
    if (top < height * 2 || top > bottom) {
      scrollBy(0, top - (top > bottom ? bottom : height * 2));
    }
    this.drawNow();
    this.element.querySelector(`[data-place="${this.#active}"] ${event.target.localName}`).focus({ preventScroll: true });
  }
}
