import type { Page } from 'playwright-core';
import { expect, test } from 'vitest';
import { mixedReport } from './clusters.js';
import { copyCell, describePages, isInView, open, PHONE, press } from './pages.js';

const hashOf = (page: Page): string => decodeURIComponent(new URL(page.url()).hash);

/** The row and column of the focused cell, as a screen reader counts them. */
function focusedCell(page: Page): Promise<string> {
  return page.evaluate(() => {
    const cell = document.activeElement;
    return `${cell?.parentElement?.ariaRowIndex},${cell?.ariaColIndex}`;
  });
}

async function closeWithEscape(page: Page): Promise<void> {
  await press(page, 'Escape');
  await page.waitForURL(({ hash }) => hash === '');
  expect(await page.locator('.panel').count()).toBe(0);
}

describePages('navigation in the HTML report', () => {
  test('keeps the focused cell in view after every key', async () => {
    const page = await open(mixedReport('seven'));
    await page.getByRole('combobox', { name: 'Order' }).focus();
    await press(page, 'Tab');
    await page.locator(':focus').evaluate((cell) => cell.scrollIntoView({ block: 'end' }));
    const keys = [
      ...Array<string>(12).fill('ArrowDown'),
      ...['PageDown', 'End', ...Array<string>(8).fill('ArrowLeft')],
      ...['Control+End', 'PageUp', 'ArrowUp', 'Control+Home', 'ArrowDown'],
    ];
    for (const key of keys) {
      await press(page, key);
      expect(await isInView(page.locator('.grid :focus')), key).toBe(true);
    }
    expect(await focusedCell(page)).toBe('3,1');
  });

  test('keeps the focus when its row is scrolled out of view', async () => {
    const page = await open(mixedReport('three'));
    await page.getByLabel('Show').selectOption('all');
    await page.locator('.grid [tabindex="0"]').focus();
    await page.locator('.grid').evaluate((grid) => grid.scrollTo({ top: grid.scrollHeight }));
    await page.waitForSelector('[aria-rowindex="49"]');
    await press(page, 'ArrowDown');
    expect(await focusedCell(page)).toBe('3,1');
    expect(await isInView(page.locator(':focus'))).toBe(true);
  });

  test('closes the panel with Escape after a second copy, and from the matrix', async () => {
    const page = await open(mixedReport('three'));
    await page.locator('.grid [tabindex="0"]').focus();
    await press(page, 'End', 'Enter');
    await page.locator('.grid [tabindex="0"]').focus();
    await press(page, 'ArrowLeft', 'Enter');
    expect(await page.locator(':focus').getAttribute('id')).toBe('panel-title');
    await closeWithEscape(page);
    expect(await focusedCell(page)).toBe('2,5');

    await press(page, 'Enter', 'Shift+Tab', 'ArrowDown');
    await closeWithEscape(page);
    expect(await focusedCell(page)).toBe('3,5');
    expect(await isInView(page.locator(':focus'))).toBe(true);
  });

  test('closes the panel with Back, however many copies it showed', async () => {
    const page = await open(mixedReport('three'));
    const report = page.url();
    await copyCell(page, 'Orders-r0-s2', 1).click();
    await copyCell(page, 'Orders-r0-s8', 2).click();
    await page.goBack();
    await page.waitForSelector('.panel', { state: 'detached' });
    expect(page.url()).toBe(report);
    expect(await isInView(page.locator('.grid :focus'))).toBe(true);
    await page.goForward();
    expect(await page.locator('.panel h3').innerText()).toBe('Orders-r0-s8');

    // Escape also goes back, so closed panels do not pile up in the history.
    await closeWithEscape(page);
    await page.goForward();
    expect(await page.locator('.panel h3').innerText()).toBe('Orders-r0-s8');
  });

  test('shows the row of a linked healthy segment, and stays in the report on Close', async () => {
    const page = await open(mixedReport('three'), { hash: '#Orders-r0-s22/malachi%40n3' });
    expect(await isInView(copyCell(page, 'Orders-r0-s22', 3))).toBe(true);
    await page.getByRole('button', { name: 'Close' }).click();
    expect(await page.locator('.panel').count()).toBe(0);
    expect(page.url()).toMatch(/report\.html#$/u);
    expect(await isInView(page.locator('.grid :focus'))).toBe(true);
  });

  test.each([
    ['a phone', PHONE],
    ['a desktop', {}],
  ])('leads from the panel to a step and back on %s', async (_, device) => {
    const page = await open(mixedReport('three'), device);
    await copyCell(page, 'Orders-r0-s2', 1).click();
    await page.locator('.panel').getByRole('link', { name: /^Step/u }).first().click();
    await page.waitForURL(/#step-\d+$/u);
    expect(await isInView(page.locator(`${hashOf(page)} h3`))).toBe(true);
    await page.goBack();
    await page.waitForSelector('.panel .hex');
    expect(await isInView(page.locator('.panel h3'))).toBe(true);
  });

  test('covers the page on a phone, and returns to the same place', async () => {
    const page = await open(mixedReport('three'), PHONE);
    const cell = copyCell(page, 'Orders-r0-s8', 1);
    await cell.evaluate((self) => self.scrollIntoView({ block: 'center', inline: 'end' }));
    const place = await cell.boundingBox();
    await cell.tap();
    await page.waitForSelector('.panel .hex');
    expect(await page.getByRole('grid').count()).toBe(0);
    await page.getByRole('button', { name: 'Close' }).tap();
    await page.waitForURL(({ hash }) => hash === '');
    expect(await page.locator(':focus').boundingBox()).toEqual(place);
  });

  test('expands a collapsed copy when its cell or another segment is clicked', async () => {
    const page = await open(mixedReport('three'));
    const copy = page.locator('.panel details', { hasText: 'corrupt' });
    for (const [segment, node] of [
      ['Orders-r0-s2', 1],
      ['Orders-r0-s2', 1],
      ['Orders-r0-s8', 2],
    ] as const) {
      await copyCell(page, segment, node).click();
      await page.waitForSelector('.panel .hex', { state: 'attached' });
      expect(await copy.getAttribute('open')).toBe('');
      await copy.locator('summary').click();
      expect(await copy.getAttribute('open')).toBeNull();
    }
  });
});
