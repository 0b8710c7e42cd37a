text: thanks
