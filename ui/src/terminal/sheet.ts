// What xterm takes for its <style> elements (bundle.mjs renames them): their text goes into a style sheet that was made
// by script, which the content policy allows, while it forbids inline styles.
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
