// Replaces xterm's <style> elements (see bundle.mjs) with constructed style sheets. The Content Security Policy allows
// these, but forbids inline styles.
class SheetElement extends HTMLElement {
  private readonly sheet = new CSSStyleSheet();

  override set textContent(text: string) {
    this.sheet.replaceSync(text);
  }

  connectedCallback(): void {
    document.adoptedStyleSheets.push(this.sheet);
  }

  disconnectedCallback(): void {
    document.adoptedStyleSheets = document.adoptedStyleSheets.filter((sheet) => sheet !== this.sheet);
  }
}

customElements.define('panal-sheet', SheetElement);
