import { useLayoutEffect, useState } from 'preact/hooks';
import type { SegmentTable } from './segment-table.js';
import { parseSelection, selectionHash, type SegmentSelection } from './selection.js';

/** The state of a history entry that was added by opening the panel. */
const PANEL_ENTRY = 'panel';

interface PanelState {
  /** A new object for every request, even for the same copy. */
  readonly open: SegmentSelection | null;
  /** The reader closed the panel, and continues in the matrix. */
  readonly isDismissed: boolean;
}

export interface Selector extends PanelState {
  readonly show: (selection: SegmentSelection) => void;
  readonly close: () => void;
  /** Closes the panel for a link to another part of the page. Back reopens the panel. */
  readonly leave: () => void;
}

/**
 * Keeps the selection in the URL fragment. An open panel takes one history entry, however many
 * copies it shows in turn, so Back closes it.
 */
export function useSelection(table: SegmentTable): Selector {
  const [state, setState] = useState<PanelState>(() => ({
    open: linkedSelection(table),
    isDismissed: false,
  }));
  useLayoutEffect(() => {
    const follow = (): void => {
      history.scrollRestoration = 'auto';
      const open = linkedSelection(table);
      setState((last) => (open === last.open ? last : { open, isDismissed: open === null }));
    };
    addEventListener('hashchange', follow);
    return () => removeEventListener('hashchange', follow);
  }, [table]);
  return {
    ...state,
    show: (open) => {
      if (state.open) history.replaceState(history.state, '', selectionHash(open));
      else addPanelEntry(selectionHash(open));
      setState({ open, isDismissed: false });
    },
    close: () => {
      if (history.state === PANEL_ENTRY) history.back();
      else history.replaceState(null, '', '#');
      setState({ open: null, isDismissed: true });
    },
    leave: () => setState({ open: null, isDismissed: false }),
  };
}

/** Returns `null` if the fragment links to another part of the page, such as a step. */
function linkedSelection(table: SegmentTable): SegmentSelection | null {
  const selection = parseSelection(location.hash);
  return selection && table.find(selection.segment) >= 0 ? selection : null;
}

function addPanelEntry(hash: string): void {
  // The return to the current entry must not scroll the page away from the focused cell.
  history.scrollRestoration = 'manual';
  history.pushState(PANEL_ENTRY, '', hash);
  history.scrollRestoration = 'auto';
}
