const FEEDBACK_MS = 2000;

/** Adds a copy-to-clipboard button to each command block. */
export function addCopyButtons(): void {
  for (const block of document.querySelectorAll<HTMLElement>('pre.commands')) {
    const button = document.createElement('button');
    button.type = 'button';
    button.className = 'copy-button';
    button.textContent = 'Copy';
    button.ariaLabel = `Copy the commands of ${block.closest('li')?.querySelector('h3')?.textContent ?? 'this step'}`;
    button.addEventListener('click', () => void copy(block, button));
    block.before(button);
  }
}

async function copy(block: HTMLElement, button: HTMLElement): Promise<void> {
  try {
    await navigator.clipboard.writeText(block.textContent);
    button.textContent = 'Copied';
  } catch {
    // Without clipboard access, select the text so that the user can copy it manually.
    getSelection()?.selectAllChildren(block);
    button.textContent = 'Selected';
  }
  setTimeout(() => (button.textContent = 'Copy'), FEEDBACK_MS);
}
